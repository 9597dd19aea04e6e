import assert from 'node:assert/strict';
import { addCompactHit } from '../dist/engine/compact-counts.js';
import { counted, removeRow, removeRows, reserveHits, returnHit } from '../dist/engine/hits.js';
import { expire } from '../dist/engine/rows.js';
import { bytesOf } from '../dist/engine/usage.js';
import { scratchTables, type Scratch } from './scratch-tables.js';

const WINDOW_MS = 1000;
/** The compact counts get half of this budget, which is one bucket. */
const BUDGET = 8192;

const hit = (s: Scratch, id: string): number => reserveHits(s, id, WINDOW_MS, 0).next;
const used = (s: Scratch, id: string): number => counted(s, id, WINDOW_MS)?.used ?? 0;
const bytes = (s: Scratch): number => s.budgets.get('hits')!.bytes;

/** Fills the limiter with ordinary counts that outlast the test. */
function fill(s: Scratch, budget = BUDGET): void {
  s.limit = 10 * budget;
  for (let at = 0; (s.budgets.get('hits')?.bytes ?? 0) + bytesOf(' 0', 1) <= budget / 2; at++)
    reserveHits(s, ` ${at}`, 1e9, 0);
}

function flood(s: Scratch, prefix: string, keys: number): void {
  for (let at = 0; at < keys; at++) hit(s, `${prefix} key ${at}`);
}

describe('The compact counts of a full limiter', function () {
  this.timeout(120_000);
  const test = scratchTables();

  it(
    'begin when the next ordinary count would take more than half of the budget',
    test((s) => {
      s.limit = 10 * 4 * bytesOf(' a', 1);
      for (const id of [' a', ' b', ' c']) hit(s, id);
      assert.deepEqual([...s.hits.keys()], [' a', ' b', '@0']);
    }),
  );

  it(
    'take at most 4 MiB of a large budget',
    test((s) => {
      addCompactHit(s, ' a', WINDOW_MS);
      assert.equal(s.compact.get('layout')!.buckets, 1024);
    }),
  );

  it(
    "keep a key's exact count and window while its bucket has room",
    test((s) => {
      fill(s);
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 1e6), {
        next: 1,
        last: 1,
        ttl: 1000,
        expires: 11_000,
      });
      s.now = 10_999;
      flood(s, 'a', 100);
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 1e6), {
        next: 2,
        last: 2,
        ttl: 1,
        expires: 11_000,
      });
      assert.deepEqual([used(s, 'a bob'), used(s, 'b ann')], [0, 0]);
      s.now = 11_000;
      assert.deepEqual([used(s, 'a ann'), used(s, 'a key 0')], [0, 1]);
    }),
  );

  it(
    'count the hits of a full bucket for all keys of the prefix, for two windows',
    test((s) => {
      fill(s);
      for (let hits = 0; hits < 3; hits++) hit(s, 'a ann');
      flood(s, 'a', 200);
      assert.deepEqual([used(s, 'a ann'), used(s, 'a key 0'), used(s, 'a bob')], [3, 1, 1]);
      assert.deepEqual(
        [11_999, 12_000].map((now) => used({ ...s, now }, 'a bob')),
        [1, 0],
      );
    }),
  );

  it(
    'keep the counts of a prefix exact while 13 others are flooded',
    test((s) => {
      fill(s);
      hit(s, 'login ann');
      for (let prefix = 0; prefix < 13; prefix++) flood(s, `p${prefix}`, 200);
      assert.deepEqual([hit(s, 'login ann'), hit(s, 'login bob'), used(s, 'login eve')], [2, 1, 0]);
      assert.ok(used(s, 'p0 eve') > 0);
    }),
  );

  it(
    'keep 32 prefixes apart, and let further ones share their base count',
    test((s) => {
      fill(s);
      for (let prefix = 1; prefix <= 32; prefix++) hit(s, `p${prefix} ann`);
      flood(s, 'p33', 150);
      assert.deepEqual([used(s, 'p32 bob'), used(s, 'p34 bob')], [0, 1]);
    }),
  );

  for (const prefixes of [1, 14, 100])
    it(
      `stay within the budget and are never too low in a lasting flood through ${prefixes} prefixes`,
      test((s) => {
        fill(s, 2 * BUDGET);
        const windows = new Map<string, { hits: number; end: number }>();
        let seed = prefixes;
        const below = (bound: number): number => (seed = (seed * 48_271) % 2_147_483_647) % bound;
        for (let at = 0; at < 1500; at++) {
          s.now += below(6);
          const id = `p${below(prefixes)} ${below(3) ? `flood ${at}` : below(3)}`;
          const { next, expires } = reserveHits(s, id, WINDOW_MS, 0);
          // A key's window may end late, but never before a whole window has passed since its first hit.
          if ((windows.get(id)?.end ?? 0) <= s.now) windows.set(id, { hits: 0, end: s.now + WINDOW_MS });
          const window = windows.get(id)!;
          assert.ok(next >= ++window.hits, `${id} has ${next} of ${window.hits} hits until ${expires}`);
          assert.ok(bytes(s) <= 2 * BUDGET, `${bytes(s)} bytes`);
        }
        assert.ok(bytes(s) > 1.5 * BUDGET, `${bytes(s)} bytes`);
      }),
    );

  it(
    "take back a key's own hits, and reset a key or a prefix",
    test((s) => {
      fill(s);
      for (const id of ['a ann', 'a ann', 'a bob', 'b ann', 'b bob']) hit(s, id);
      returnHit(s, 'a ann');
      removeRow(s, 'hits', 'a bob');
      assert.deepEqual([used(s, 'a ann'), used(s, 'a bob')], [1, 0]);
      flood(s, 'a', 200);
      removeRows(s, 'sessions', 'b#', null);
      removeRows(s, 'hits', 'a#', null);
      assert.deepEqual([used(s, 'a ann'), used(s, 'b ann'), hit(s, 'a bob')], [0, 1, 1]);
      assert.equal((s.hits.get('@0')!.value as unknown[]).length, 3);
    }),
  );

  it(
    'move to an ordinary row when there is room again',
    test((s) => {
      fill(s);
      hit(s, 'a ann');
      [s.limit, s.now] = [2 ** 30, 10_010];
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 0), {
        next: 2,
        last: 2,
        ttl: 990,
        expires: 11_000,
      });
      assert.ok(s.hits.has('a ann'));
    }),
  );

  it(
    'keep their buckets when the budget changes, until all have expired',
    test((s) => {
      fill(s);
      hit(s, 'a ann');
      s.limit *= 4;
      addCompactHit(s, 'a ann', WINDOW_MS);
      assert.deepEqual([used(s, 'a ann'), s.compact.get('layout')!.buckets], [2, 1]);
      s.now += 2 * WINDOW_MS;
      expire(s, 'hits', '@0');
      assert.ok(!s.hits.has('@0'));
      addCompactHit(s, 'a ann', WINDOW_MS);
      assert.deepEqual([used(s, 'a ann'), s.compact.get('layout')!.buckets], [1, 4]);
    }),
  );

  it(
    'are not written while a node cannot read them, and add to the counts of that time',
    test((s) => {
      fill(s);
      s.earlierNodes = 1;
      assert.deepEqual([hit(s, 'a ann'), hit(s, 'a ann'), s.compact.size], [1, 2, 0]);
      s.earlierNodes = 0;
      assert.deepEqual([hit(s, 'a ann'), s.compact.size], [3, 1]);
      for (const expected of [2, 1]) {
        returnHit(s, 'a ann');
        assert.equal(used(s, 'a ann'), expected);
      }
      hit(s, 'a ann');
      removeRow(s, 'hits', 'a ann');
      assert.equal(used(s, 'a ann'), 0);
    }),
  );
});
