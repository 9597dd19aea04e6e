import assert from 'node:assert/strict';
import { counted, removeRow, reserveHits, returnHit } from '../dist/engine/hits.js';
import { expire, put, remove, removePage } from '../dist/engine/rows.js';
import { extendSession, saveSession, session, sessionIds } from '../dist/engine/sessions.js';
import { returnSharedHits, sharedCount } from '../dist/engine/shared-counters.js';
import { MARKER_MS, type Slot } from '../dist/engine/tables.js';
import { bytesOf, PAGE_BYTES, PAGE_ROWS } from '../dist/engine/usage.js';
import { scratchTables, type Scratch } from './scratch-tables.js';
import { ANN, BOB, CID, SLOTS, storeSharedRows } from './shared-rows.js';

const WINDOW_MS = 1000;

function numbered(count: number, prefix: string): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${100 + at}`);
}

describe('The handlers of the engine web', () => {
  const test = scratchTables();

  describe('for rows', () => {
    it(
      'keep the timer of a row unless its lifetime is shortened',
      test((s) => {
        const timersAfter = (expires: number): [number, number][] => {
          put(s, 'hits', 'a', { value: 1, expires });
          return [...s.timers];
        };
        assert.deepEqual([12_000, 12_000, 13_000, 11_000].map(timersAfter), [
          [[1, 12_000]],
          [[1, 12_000]],
          [[1, 12_000]],
          [[2, 11_000]],
        ]);
      }),
    );

    it(
      'remove a row when its lifetime ends, and set a timer for the rest of an extended one',
      test((s) => {
        put(s, 'hits', 'a', { value: 1, expires: 12_000 });
        s.timers.clear();
        s.now = 11_999;
        expire(s, 'hits', 'a');
        assert.deepEqual([s.hits.get('a')?.timer, [...s.timers]], [2, [[2, 12_000]]]);
        s.now = 12_000;
        expire(s, 'hits', 'a');
        assert.deepEqual([s.hits.size, s.timers.size, s.budgets.get('hits')!.bytes], [0, 0, 0]);
      }),
    );

    it(
      'count a replaced row with its new size only',
      test((s) => {
        for (const value of ['x'.repeat(1000), 'x']) put(s, 'sessions', 'a', { value, expires: 12_000 });
        assert.deepEqual(s.budgets.get('sessions'), { rows: 1, bytes: bytesOf('a', 'x'), evicted: 0 });
      }),
    );

    it(
      'say that they have removed a row only if it had not expired',
      test((s) => {
        put(s, 'hits', 'live', { value: 1, expires: s.now + 1 });
        put(s, 'hits', 'expired', { value: 1, expires: s.now });
        assert.deepEqual(
          ['live', 'expired', 'live'].map((id) => remove(s, 'hits', id)),
          [true, false, false],
        );
      }),
    );

    it(
      'remove a page of the rows with a prefix, after a cursor',
      test((s) => {
        const ids = numbered(PAGE_ROWS + 2, 'a ');
        for (const id of [...ids, 'b']) put(s, 'hits', id, { value: 1, expires: 12_000 });
        assert.equal(removePage(s, 'hits', 'a ', ids[0]!), ids[PAGE_ROWS]);
        assert.equal(removePage(s, 'hits', 'a ', ids[PAGE_ROWS]!), null);
        assert.deepEqual([...s.hits.keys()], [ids[0], 'b']);
      }),
    );

    it(
      'end that page with the row that exceeds its bytes',
      test((s) => {
        for (const [id, length] of Object.entries({ a: PAGE_BYTES, b: 1, c: 1 }))
          put(s, 'sessions', id, { value: 'x'.repeat(length), expires: 12_000 });
        assert.equal(removePage(s, 'sessions', '', null), 'b');
      }),
    );
  });

  describe('for sessions', () => {
    const BYTES = bytesOf('s a', '1');
    /** A session with this value takes twice as much as one with a single character. */
    const DOUBLE = 'x'.repeat(BYTES);
    const setBudget = (s: Scratch, bytes: number): void => void (s.limit = (bytes + 0.5) / 0.55);
    const saveEvicting = (s: Scratch, id: string, json: string = '1'): boolean =>
      saveSession(s, id, json, 5000, false, false, true);

    it(
      'bring back no session that was removed, and extend none that has expired',
      test((s) => {
        saveSession(s, 'a', '1', 1000, false);
        s.now += 999;
        saveSession(s, 'a', '2', 1000, true);
        assert.deepEqual([session(s, 'a')?.json, session(s, 'a')?.ttl], ['2', 1000]);
        s.now += 1000;
        extendSession(s, 'a', 1000);
        assert.equal(session(s, 'a'), undefined);
        remove(s, 'sessions', 'a');
        assert.deepEqual([saveSession(s, 'a', '3', 1000, true), session(s, 'a')], [false, undefined]);
      }),
    );

    const markExpired = (s: Scratch, id: string): void => {
      saveSession(s, id, DOUBLE, 1000, false, true);
      s.now += 1000;
      s.timers.clear();
      expire(s, 'sessions', id);
    };

    it(
      'keep a marker without the data of an expired session, until its own time is over',
      test((s) => {
        markExpired(s, 'a');
        const found = [s.sessions.get('a')!.value, s.budgets.get('sessions')!.bytes, [...s.timers.values()]];
        assert.deepEqual(found, ['', bytesOf('a', ''), [s.now + MARKER_MS]]);
        s.now += MARKER_MS;
        expire(s, 'sessions', 'a');
        assert.deepEqual([s.budgets.get('sessions')!.bytes, saveSession(s, 'a', '1', 1, true)], [0, false]);
      }),
    );

    it(
      'save an expired session as one that is in use, with a timer for its new lifetime',
      test((s) => {
        markExpired(s, 'a');
        assert.equal(saveSession(s, 'a', '1', 1000, true, true), true);
        assert.deepEqual([session(s, 'a')!.isUnused, [...s.timers.values()]], [false, [s.now + 1000]]);
      }),
    );

    for (const evictsIdle of [false, true])
      it(
        `evict a marker before any session and do not count it, ${evictsIdle ? 'with' : 'without'} evictIdle`,
        test((s) => {
          s.now += MARKER_MS;
          saveSession(s, 's a', '1', 5000, false, true);
          markExpired(s, 's b');
          setBudget(s, 2 * BYTES);
          saveSession(s, 's c', '1', 5000, false, true, evictsIdle);
          assert.deepEqual([[...s.sessions.keys()], s.budgets.get('sessions')!.evicted], [['s a', 's c'], 0]);
        }),
      );

    it(
      'list no expired session, and end a page early after large sessions',
      test((s) => {
        for (const id of numbered(600, 'a')) put(s, 'sessions', id, { value: '', expires: s.now });
        for (const id of 'bcd') saveSession(s, id, 'x'.repeat(PAGE_BYTES), 1000, false);
        assert.deepEqual([sessionIds(s, '', null), sessionIds(s, '', 'c')], [['b', 'c'], ['d']]);
      }),
    );

    it(
      'shorten a lifetime only on request',
      test((s) => {
        saveSession(s, 'a', '1', 1000, false);
        const ttlAfter = (ttl: number, mayShorten?: boolean): number => {
          extendSession(s, 'a', ttl, mayShorten);
          return session(s, 'a')!.ttl;
        };
        assert.deepEqual([ttlAfter(999), ttlAfter(1001), ttlAfter(500, true)], [1000, 1001, 500]);
      }),
    );

    it(
      'count a session as unused until its first use, if its store reports that',
      test((s) => {
        saveSession(s, 'silent', '1', 1000, false);
        saveSession(s, 'a', '1', 1000, false, true);
        s.now += 10;
        saveSession(s, 'a', '2', 1000, true, true);
        assert.deepEqual([session(s, 'silent')!.isUnused, session(s, 'a')!.isUnused], [false, true]);
        assert.equal(s.sessions.get('a')!.unusedSince, s.now - 10);
        extendSession(s, 'a', 0);
        saveSession(s, 'a', '3', 1000, true, true);
        assert.deepEqual(Object.keys(s.sessions.get('a')!), ['value', 'expires', 'timer']);
      }),
    );

    it(
      'record the last use only for a store that evicts idle sessions',
      test((s) => {
        for (const id of ['saved', 'extended', 'other']) saveSession(s, id, '1', 1000, false);
        saveEvicting(s, 'saved');
        s.now += 10;
        extendSession(s, 'extended', 0, false, true);
        extendSession(s, 'other', 0);
        s.now += 5;
        assert.deepEqual(
          ['saved', 'extended', 'other'].map((id) => session(s, id)!.idleMs),
          [15, 5, s.now],
        );
      }),
    );

    it(
      'fill the budget with new sessions, and its reserve only with the growth of existing ones',
      test((s) => {
        setBudget(s, 10 * BYTES);
        for (const id of 'abcdefghij') saveSession(s, `s ${id}`, '1', 1000, false);
        assert.throws(() => saveSession(s, 's k', '1', 1000, false), /fill their budget/);
        assert.equal(s.reported.at(-1), 'sessions_full');
        saveSession(s, 's a', DOUBLE, 1000, true);
        assert.throws(() => saveSession(s, 's b', DOUBLE, 1000, true), /fill their budget/);
      }),
    );

    it(
      'evict nothing for a session that does not grow',
      test((s) => {
        for (const id of 'ab') saveSession(s, `s ${id}`, '1', 1000, false, true);
        setBudget(s, BYTES);
        saveSession(s, 's a', '2', 1000, true);
        assert.equal(s.sessions.size, 2);
      }),
    );

    it(
      'evict the longest idle session for one that fits the budget, and none for a larger one',
      test((s) => {
        setBudget(s, 2 * BYTES);
        for (const id of 'bac') {
          saveEvicting(s, `s ${id}`);
          s.now++;
        }
        assert.throws(() => saveEvicting(s, 's d', DOUBLE + DOUBLE), /fill their budget/);
        assert.deepEqual([...s.sessions.keys()], ['s a', 's c']);
        saveEvicting(s, 's d', DOUBLE);
        assert.deepEqual([...s.sessions.keys()], ['s d']);
      }),
    );

    it(
      'use the reserve, and no more, if the idle sessions belong to another store',
      test((s) => {
        setBudget(s, 20 * BYTES + 1);
        for (const id of 'abcdefghijklmnopqrst') saveSession(s, `o ${id}`, '1', 1000, false);
        assert.throws(() => saveEvicting(s, 's a', DOUBLE.repeat(3)), /fill their budget/);
        saveEvicting(s, 's a', DOUBLE.repeat(2));
        assert.equal(s.budgets.get('sessions')!.bytes, 23 * BYTES);
      }),
    );

    it(
      'list the ids with a prefix after a cursor',
      test((s) => {
        for (const id of ['a 1', 'a 2', 'a 3', 'b 1']) saveSession(s, id, '1', 1000, false);
        assert.deepEqual(sessionIds(s, 'a ', 'a 1'), ['a 2', 'a 3']);
      }),
    );
  });

  describe('for hits', () => {
    const hit = (s: Scratch, id: string, limit: number = 0): ReturnType<typeof reserveHits> =>
      reserveHits(s, id, WINDOW_MS, limit);
    /** Leaves the limiter room for one row, and for one bucket with a few compact counts. */
    const shrink = (s: Scratch): void => void (s.limit = 30 * bytesOf(' a', 1));

    it(
      'count in a window that begins with the first hit',
      test((s) => {
        assert.deepEqual(hit(s, ' a'), { next: 1, last: 1, ttl: 1000, expires: 11_000 });
        s.now = 10_999;
        assert.deepEqual(hit(s, ' a'), { next: 2, last: 2, ttl: 1, expires: 11_000 });
        assert.deepEqual(counted(s, ' a'), { used: 2, ttl: 1, expires: 11_000 });
        s.now = 11_000;
        assert.equal(counted(s, ' a'), undefined);
        assert.deepEqual(hit(s, ' a'), { next: 1, last: 1, ttl: 1000, expires: 12_000 });
      }),
    );

    it(
      'reserve blocks that grow with the use, and stay below a fiftieth of the rest',
      test((s) => {
        assert.deepEqual(
          [1, 2, 3].map(() => hit(s, ' a', 1e6).last),
          [20, 60, 140],
        );
        assert.deepEqual(
          [hit(s, ' a', 640).last, hit(s, ' b', 150).last, hit(s, ' c', 151).last],
          [149, 2, 3],
        );
      }),
    );

    it(
      'reserve no block for a limit of 100, so two replicas admit all of it',
      test((s) => assert.deepEqual([hit(s, ' a', 100).last, hit(s, ' b', 101).last], [1, 2])),
    );

    it(
      'take hits back down to 0, and keep the window',
      test((s) => {
        hit(s, ' a');
        s.now += 10;
        for (const id of [' a', ' a', ' b']) returnHit(s, id);
        assert.deepEqual([counted(s, ' a'), s.hits.size], [{ used: 0, ttl: 990, expires: 11_000 }, 1]);
      }),
    );

    it(
      'give a new key no row once the budget is reached, and still count it',
      test((s) => {
        shrink(s);
        hit(s, ' a');
        s.now += 10;
        assert.deepEqual(hit(s, ' b', 1e6), { next: 1, last: 1, ttl: 1000, expires: 11_010 });
        assert.deepEqual([s.hits.has(' b'), s.reported.at(-1)], [false, 'hits_full']);
        assert.deepEqual([hit(s, ' b').next, hit(s, ' a').next], [2, 2]);
      }),
    );

    it(
      "move a slot's count and window to a row when there is room again",
      test((s) => {
        storeSharedRows(s);
        s.now += 10;
        assert.deepEqual(hit(s, ANN), { next: 4, last: 4, ttl: 990, expires: 11_000 });
      }),
    );

    it(
      "reset a key's slot with its count, but not with a session of that id",
      test((s) => {
        storeSharedRows(s);
        returnHit(s, ANN);
        removeRow(s, 'sessions', ANN);
        assert.equal(counted(s, ANN, WINDOW_MS)?.used, 2);
        removeRow(s, 'hits', ANN);
        assert.equal(counted(s, ANN, WINDOW_MS), undefined);
      }),
    );

    it(
      'look for invalid rows once, a page with each hit',
      test((s) => {
        const ids = numbered(PAGE_ROWS + 1, 'old ');
        const invalid = { value: 1, expires: '100001000' as never, timer: 0 };
        for (const id of ids) s.hits.set(id, invalid);
        const keysAfterHit = (): string[] => {
          hit(s, 'valid');
          return [...s.hits.keys()];
        };
        assert.deepEqual([keysAfterHit(), keysAfterHit()], [[ids.at(-1), 'valid'], ['valid']]);
        s.hits.set('x', invalid);
        assert.deepEqual([keysAfterHit(), counted(s, 'valid')?.used], [['valid', 'x'], 3]);
      }),
    );
  });

  describe('for stored shared counters', () => {
    const count = (s: Scratch, id: string): ReturnType<typeof sharedCount> => sharedCount(s, id, WINDOW_MS);

    it(
      "read a key's exact count from its slot until its window ends",
      test((s) => {
        assert.equal(count(s, ANN), undefined);
        storeSharedRows(s);
        s.now = 10_999;
        assert.deepEqual(
          [count(s, ANN), count(s, 's 19')],
          [{ used: 3, expires: 11_000, hasSlot: true }, undefined],
        );
        s.now = 11_000;
        assert.deepEqual([count(s, ANN), count(s, BOB)?.used], [undefined, 2]);
      }),
    );

    it(
      'count a hit without a slot until the end of the next period',
      test((s) => {
        storeSharedRows(s);
        const countAt = (now: number): ReturnType<typeof sharedCount> => count({ ...s, now }, CID);
        const displaced = { used: 1, expires: 12_000, hasSlot: false };
        assert.deepEqual([10_999, 11_999, 12_000].map(countAt), [displaced, displaced, undefined]);
        s.now = 11_500;
        assert.deepEqual(reserveHits(s, CID, WINDOW_MS, 0), { next: 2, last: 2, ttl: 1000, expires: 12_500 });
      }),
    );

    it(
      'read a row of counters that lacks its second half',
      test((s) => {
        s.usage.set('salt', 1);
        const value = Array.from({ length: 64 }, (_, at) => (at === 27 ? 5 : 0));
        put(s, 'hits', 's#10 89', { value, expires: 12_000 });
        assert.deepEqual(
          [count(s, ANN), count(s, BOB)],
          [{ used: 5, expires: 12_000, hasSlot: false }, undefined],
        );
      }),
    );

    it(
      'keep the slots of a bucket until its last window ends, or its last hit is taken back',
      test((s) => {
        const slots = (): unknown => {
          const row = s.hits.get(SLOTS);
          return row && [(row.value as Slot[]).map(([, hits]) => hits), row.expires];
        };
        storeSharedRows(s);
        returnSharedHits(s, CID, 1);
        returnSharedHits(s, BOB, 1);
        assert.deepEqual(slots(), [[3, 1], 11_010]);
        returnSharedHits(s, BOB, 1);
        assert.deepEqual(slots(), [[3], 11_000]);
        returnSharedHits(s, ANN, 3);
        assert.equal(slots(), undefined);
      }),
    );
  });
});
