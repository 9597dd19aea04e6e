import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import readline from 'node:readline/promises';
import { mock } from 'node:test';
import { CoterieError } from '@coterie/sdk';
import {
  defineEngine,
  identity,
  table,
  type EngineClient,
  type EngineTable,
  type TableType,
} from '@coterie/sdk/define';
import { z } from 'zod';
import { SimulatedArchive } from './simulated-archive.js';

type Row = Record<string, unknown>;
type Name = 'rows' | 'people' | 'stats';
type Writes = readonly (readonly [key: string, row: Row | null])[];

function write(rows: EngineTable<Row, string>, writes: Writes): void {
  for (const [key, row] of writes) {
    if (row === null) rows.delete(key);
    else rows.set(key, row);
  }
}

const codeWith = (people: TableType<unknown, unknown>, cron: { tick?: string } = {}) =>
  defineEngine({
    name: 'db',
    cron,
    tables: {
      rows: table<Row, string>(),
      people: people as TableType<Row, string>,
      stats: table<Row, string>({ storedAs: 'counters' }),
    },
    expose: { auth: identity(), calls: ['bad'] },
    schemas: { bad: [z.enum(['rows', 'people', 'stats']), z.any()] },
    actions: { mail: async () => undefined },
    internal: {
      expire: ({ rows }, key: string) => void rows.delete(key),
      tick: ({ stats }) => void stats.set('ticks', { n: Number(stats.get('ticks')?.['n'] ?? 0) + 1 }),
      bill({ stats, after }, period: number): void {
        stats.set(`period ${period}`, { n: Number(stats.get(`period ${period}`)?.['n'] ?? 0) + 1 });
        after(10_000, 'bill', period + 1);
      },
    },
    commands: {
      good: (context, name: Name, writes: Writes) => write(context[name], writes),
      bad: (context, name: Name, writes: Writes) => write(context[name], writes),
      worse: (context, name: Name, writes: Writes) => write(context[name], writes),
      counted({ rows, stats }, writes: Writes) {
        write(rows, writes);
        stats.set('calls', { n: Number(stats.get('calls')?.['n'] ?? 0) + 1 });
      },
      fill(context, name: Name, from: number, count: number) {
        for (let n = from; n < from + count; n++)
          context[name].set(`k${n}`, { email: n, text: 'x'.repeat(500) });
      },
      wipe(context, name: Name) {
        context[name].clear();
        context[name].set('k7', { email: -7 });
      },
      lease: ({ rows, after }, key: string, ms: number, work: 'expire' | 'mail') =>
        void rows.set(key, { timer: work === 'mail' ? after(ms, 'mail') : after(ms, 'expire', key) }),
      subscribe: ({ after }) => void after(10_000, 'bill', 1),
      retire({ people, after }, key: string) {
        people.delete(key);
        after(60_000, 'expire', 'a');
      },
      release({ rows, cancel }, key: string) {
        const wasScheduled = cancel(rows.get(key)!['timer'] as number);
        rows.delete(key);
        return wasScheduled;
      },
    },
    queries: {
      all: (context, name: Name) => Object.fromEntries(context[name]),
      size: (context, name: Name) => context[name].size,
      get: (context, name: Name, key: string) => context[name].get(key),
    },
  });

const FIRST = codeWith(table<Row>().unique('email'));
const migration = {
  up: ({ name, ...rest }: Row) => ({ ...rest, names: [name] }),
  down: ({ names, ...rest }: Row) => ({ ...rest, name: (names as unknown[])[0] }),
  keeps: ['email'],
};
const MIGRATED = codeWith(table<Row>({ migrations: [migration] }).unique('email'));

let site: SimulatedArchive;
let db: EngineClient<typeof FIRST>;

async function start(options?: { nodes: number; seed: number }): Promise<void> {
  site = await SimulatedArchive.start(FIRST, options);
  db = site.c.use(FIRST, 1, { timeout: 60_000 });
}

async function migrate(): Promise<void> {
  await site.deploy(MIGRATED);
  while ((await db.migrate()) !== 'done') await site.c.run(100);
}

const numbers = (values: Record<string, number | null>): Writes =>
  Object.entries(values).map(([key, n]) => [key, n === null ? null : { n }]);
const holds = async (values: Record<string, number>): Promise<void> =>
  assert.deepEqual(await db.all('rows'), Object.fromEntries(numbers(values)));

describe('coterie undo', function () {
  this.timeout(300_000);
  let since: string;

  beforeEach(async () => {
    await start();
    await db.good('rows', numbers({ a: 1, b: 1, c: 1 }));
    since = await site.mark();
  });
  afterEach(() => site.stop());

  it('takes back whole calls, and lists one that stays with the later call', async () => {
    await db.bad('rows', numbers({ a: 2, b: 2 }));
    await db.bad('rows', numbers({ c: null, d: 2 }));
    await db.good('rows', numbers({ b: 3 }));
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    assert.match(
      site.output,
      /Leaving 1 call alone.*\n {2}\S+ {2}\S+ {2}bad .*\n {4}rows "b" was changed since by .* good /,
    );
    await holds({ a: 2, b: 3, c: 1 });
  });

  it('leaves a call alone because of a chosen call that stays', async () => {
    await db.bad('rows', numbers({ a: 2, c: 2 }));
    await db.bad('rows', numbers({ a: 3, b: 3 }));
    await db.good('rows', numbers({ b: 4 }));
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    assert.match(site.output, /Leaving 2 calls alone/);
    await holds({ a: 3, b: 4, c: 2 });
  });

  it('counts a later call that has restored the same value, but not one that is undone', async () => {
    await db.bad('rows', numbers({ a: 2 }));
    await db.good('rows', numbers({ a: 3 }));
    await db.good('rows', numbers({ a: 2 }));
    await db.worse('rows', numbers({ a: 4 }));
    assert.equal(await site.undo({ since, command: 'worse' }), true);
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    await db.bad('rows', numbers({ b: 2 }));
    await db.worse('rows', numbers({ b: 3 }));
    for (const command of ['worse', 'bad']) await site.undo({ since, command });
    await holds({ a: 2, b: 1, c: 1 });
  });

  it('can be repeated, undone, and done again', async () => {
    await db.bad('rows', numbers({ a: 2, b: null }));
    assert.equal(await site.undo({ since }), true);
    const id = site.lastId;
    assert.equal(await site.undo({ since }), true);
    assert.match(site.output, /nothing to put back/);
    assert.equal(await site.undo({ id }), true);
    await holds({ a: 2, c: 1 });
    assert.equal(await site.undo({ since }), true);
    await holds({ a: 1, b: 1, c: 1 });
  });

  it('puts back rows and fields with --partial, also twice', async () => {
    await db.bad('rows', [
      ['a', { n: 2, added: true }],
      ['b', { n: 2 }],
      ['c', { n: 2 }],
    ]);
    await db.good('rows', [
      ['a', { n: 2, added: true, own: 1 }],
      ['b', { n: 3 }],
    ]);
    for (let run = 0; run < 2; run++) {
      assert.equal(await site.undo({ since, command: 'bad', partial: true }), false);
      assert.deepEqual(site.output.match(/rows "\w" \(.*\) was changed/g), ['rows "b" (n) was changed']);
      assert.deepEqual(await db.all('rows'), { a: { n: 1, own: 1 }, b: { n: 3 }, c: { n: 1 } });
    }
  });

  it('leaves out a table by its declared name, and refuses an unknown name', async () => {
    await db.counted(numbers({ a: 2 }));
    const until = await site.mark();
    await db.counted(numbers({ b: 2 }));
    assert.equal(await site.undo({ since, until }), false);
    assert.match(site.output, /stats "calls" was changed since/);
    await assert.rejects(site.undo({ since, until, except: ['stat'] }), /no table "stat"/);
    assert.equal(await site.undo({ since, until, except: ['stats'] }), true);
    await holds({ a: 1, b: 2, c: 1 });
  });

  it('schedules timers and jobs under their old numbers, cancels new ones, and lists those that have run', async () => {
    for (const work of ['expire', 'mail'] as const) await db.lease(work, 3_600_000, work);
    const rows = await db.all('rows');
    since = await site.mark();
    for (const key of ['expire', 'mail']) await db.release(key);
    await db.lease('ran', 0, 'mail');
    await db.lease('a', 60_000, 'expire');
    await site.c.run(2000);
    assert.equal(await site.undo({ since }), true);
    assert.match(
      site.output,
      /Cannot take back 1 timer:\n {2}3 \(mail\) has run[^]*Put back 4 rows and 3 timers/,
    );
    await site.c.run(70_000);
    assert.deepEqual(await db.all('rows'), rows);
    assert.deepEqual([await db.release('expire'), await db.release('mail')], [true, true]);
  });

  it('keeps the timers of a call that is only partly undone, and lists them', async () => {
    await db.lease('a', 60_000, 'expire');
    await db.good('rows', [['a', { timer: 'other' }]]);
    await site.undo({ since, command: 'lease', partial: true });
    assert.match(site.output, /1 \(expire\) stays scheduled/);
    await site.c.run(70_000);
    assert.equal(await db.get('rows', 'a'), undefined);
  });

  it('keeps the timers of a split call whose row the node refuses', async () => {
    await db.good('people', [['ada', { email: 'a' }]]);
    await db.retire('ada');
    await db.good('people', [['bo', { email: 'a' }]]);
    assert.equal(await site.undo({ since, command: 'retire', partial: true }), false);
    await site.c.run(70_000);
    assert.equal(await db.get('rows', 'a'), undefined);
  });

  it('does not start a second chain of timers if the chain has gone on, and restarts one that it takes back', async () => {
    await db.subscribe();
    await site.c.run(15_000);
    const until = await site.mark();
    await site.c.run(10_000);
    await site.undo({ since, until, command: 'bill' });
    assert.match(site.output, /1 \(bill\) is not scheduled again/);
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), { 'period 2': { n: 1 } });
    await site.undo({ since: until, command: 'bill' });
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), { 'period 2': { n: 1 } });
    assert.match(site.output, /Put back 1 row and 2 timers/);
  });

  it('does not run a cron job again', async () => {
    await site.deploy(codeWith(table<Row>().unique('email'), { tick: '* * * * *' }));
    await site.c.run(70_000);
    await site.deploy(FIRST);
    assert.ok(await db.get('stats', 'ticks'));
    await site.undo({ since, command: 'tick' });
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), {});
  });

  it('refuses an empty name of a user', () =>
    assert.rejects(site.undo({ since, user: '' }), /--user and --command need a name/));

  it('follows timers through a shift of the time', async () => {
    await db.lease('old', 60_000, 'expire');
    since = await site.mark();
    await db.release('old');
    await db.lease('a', 30_000, 'expire');
    site.c.stepClock(1, 86_400_000);
    await site.c.run(5000);
    assert.match(site.c.node(1).log.join('\n'), /has shifted its time/);
    assert.equal(await site.undo({ since }), true);
    await site.c.run(10_000);
    assert.notEqual(await db.get('rows', 'old'), undefined);
    await site.c.run(70_000);
    await holds({ a: 1, b: 1, c: 1 });
  });

  it('refuses a call whose unique value is taken, and undoes the others in an order that frees theirs', async () => {
    await db.good('people', [
      ['p', { email: 1 }],
      ['q', { email: 2 }],
      ['r', { email: 3 }],
    ]);
    since = await site.mark();
    await db.bad('people', [
      ['p', null],
      ['r', null],
    ]);
    await db.bad('people', [['q', null]]);
    await db.bad('people', [['s', { email: 2 }]]);
    await db.good('people', [['t', { email: 1 }]]);
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    assert.match(site.output, /Refused, so 2 rows did not go back: .*the row "p" of people/);
    assert.deepEqual(await db.all('people'), { q: { email: 2 }, t: { email: 1 } });
  });

  it('does not overwrite a row that changes after the plan was made', async () => {
    await db.bad('rows', numbers({ a: 2, b: 2 }));
    const isComplete = await site.undo({ since }, (admin) => {
      const undo = admin.undo.bind(admin);
      admin.undo = async (part) => (await db.good('rows', numbers({ b: 3 })), undo(part));
    });
    assert.equal(isComplete, false);
    assert.match(site.output, /the row "b" of rows has changed meanwhile/);
    await holds({ a: 2, b: 3, c: 1 });
  });

  it('does not undo across a change that the archive lacks', async () => {
    await db.bad('rows', numbers({ a: 2 }));
    const from = Date.parse(await site.mark());
    await db.good('rows', numbers({ a: 3 }));
    site.gap = { from, to: Date.parse(await site.mark()) };
    await db.bad('rows', numbers({ a: 4 }));
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    assert.match(site.output, /lacks the calls from[^]*by a call that the archive lacks/);
    await holds({ a: 3, b: 1, c: 1 });
  });

  it('passes rows through a migration, which is no later change', async () => {
    await db.good('people', [
      ['p', { email: 1, name: 'Ada' }],
      ['q', { email: 2, name: 'Bo' }],
    ]);
    since = await site.mark();
    await db.bad('people', [
      ['p', { email: 1, name: 'wrong' }],
      ['q', null],
    ]);
    await migrate();
    for (let run = 0; run < 2; run++) assert.equal(await site.undo({ since }), true, site.output);
    assert.deepEqual(await db.all('people'), {
      p: { email: 1, names: ['Ada'] },
      q: { email: 2, names: ['Bo'] },
    });
  });

  describe('of a large clear', () => {
    beforeEach(async () => {
      for (let from = 0; from < 3000; from += 500) await db.fill('people', from, 500);
      since = await site.mark();
      await db.wipe('people');
    });

    it('continues after an interruption', async () => {
      let transactions = 0;
      const interrupted = site.undo({ since, command: 'wipe' }, (admin) => {
        const undo = admin.undo.bind(admin);
        admin.undo = (part) =>
          ++transactions > 3 ? Promise.reject(new CoterieError('COTERIE_E_CLIENT_LOST', 'lost')) : undo(part);
      });
      await assert.rejects(interrupted, /lost\. At least \d+ rows changed so far/);
      assert.equal(await site.undo({ since, command: 'wipe' }), true);
      assert.deepEqual([await db.size('people'), (await db.get('people', 'k7'))!['email']], [3000, 7]);
    });

    it('takes its earlier transactions back if the node refuses a later one', async () => {
      await db.good('people', [['other', { email: 999 }]]);
      assert.equal(await site.undo({ since, command: 'wipe' }), false);
      assert.deepEqual(await db.all('people'), { k7: { email: -7 }, other: { email: 999 } });
      await db.good('people', [['other', null]]);
      assert.equal(await site.undo({ since, command: 'wipe' }), true);
      assert.equal(await db.size('people'), 3000);
    });
  });

  it('puts back a row of the largest size', async () => {
    const [before, after] = ['x', 'y'].map((letter) => ({ text: letter.repeat(999_000) }));
    await db.good('rows', [['a', before!]]);
    since = await site.mark();
    await db.bad('rows', [['a', after!]]);
    assert.equal(await site.undo({ since }), true, site.output);
    assert.deepEqual(await db.get('rows', 'a'), before);
  });

  it('takes back the transactions of one repair as one call, and no other repair', async () => {
    const id = await site.administer(async (admin) => {
      const own = admin.beginCall();
      await admin.load('rows', [{ key: 'd', row: { n: 2 } }]);
      await admin.amend('rows', ['a'], [], 'delete');
      return own;
    });
    await site.administer((admin) => admin.set('rows', 'b', { n: 2 }));
    assert.equal(await site.undo({ id }), true);
    await holds({ a: 1, b: 2, c: 1 });
  });

  it('takes back all of a repair that began before the period', async () => {
    await site.administer(async (admin) => {
      // The id contains the time of the client's clock.
      const clock = mock.method(Date, 'now', () => Math.floor(site.c.wall));
      admin.beginCall();
      clock.mock.restore();
      await admin.amend('rows', ['a'], [], 'delete');
      for (const until = site.c.now + 100; site.c.now < until;) await admin.schema();
      since = new Date(site.c.wall - 50).toISOString();
      await admin.amend('rows', ['b'], [], 'delete');
    });
    assert.equal(await site.undo({ since }), true);
    await holds({ a: 1, b: 1, c: 1 });
  });

  it('changes nothing with --dry-run, without a terminal, or unless the operator agrees', async () => {
    await db.bad('rows', numbers({ a: 2 }));
    const streams = [process.stdin, process.stdout];
    const wereTerminals = streams.map(({ isTTY }) => isTTY);
    const answers = ['n', 'y'];
    try {
      assert.equal(await site.undo({ since, 'dry-run': true }), true);
      assert.match(site.output, /rows "a": {"n":2} -> {"n":1}\nWould put back 1 row\.\n$/);
      for (const stream of streams) stream.isTTY = false;
      await assert.rejects(site.undo({ since, yes: false }), /Add --yes to put back 1 row/);
      for (const stream of streams) stream.isTTY = true;
      mock.method(readline, 'createInterface', () => ({ question: async () => answers.shift(), close() {} }));
      syncBuiltinESMExports();
      assert.equal(await site.undo({ since, yes: false }), false);
      await holds({ a: 2, b: 1, c: 1 });
      assert.equal(await site.undo({ since, yes: false }), true);
      await holds({ a: 1, b: 1, c: 1 });
    } finally {
      streams.forEach((stream, at) => (stream.isTTY = wereTerminals[at]!));
      mock.restoreAll();
      syncBuiltinESMExports();
    }
  });

  it('refuses a selection that is missing, contradictory or empty', async () => {
    await assert.rejects(site.undo({ command: 'good' }), /give the id of a call, or --since/);
    await assert.rejects(site.undo({ id: '1.1', since }), /takes no --since/);
    await assert.rejects(site.undo({ since: '1m', until: '2m' }), /--since is later than --until/);
    await assert.rejects(site.undo({ since, command: 'goood' }), /no such call/);
  });

  it('is shown by coterie changes, whose text cannot control a terminal', async () => {
    await db.withOptions({ auth: { id: 'eve\u001b[2J' } }).bad('stats', [
      ['\u001b', { n: 1 }],
      ['other', { n: 1 }],
    ]);
    await site.undo({ since });
    const text = await site.list({ since }, false, { table: 'counters', key: '\u001b' });
    assert.match(
      text,
      /bad for eve.*: 1 row\n {2}stats "\\u001b": \(none\) -> {"n":1}\n.*\$undo.*\n.* -> \(none\)\n$/,
    );
    assert.ok(!text.includes('\u001b'));
    const users = async (user: string): Promise<unknown[]> =>
      (await site.changes({ user })).map((each) => each.user);
    assert.deepEqual(
      [await users('eve\u001b[2J'), await users('eve')],
      [['eve\u001b[2J', 'eve\u001b[2J'], []],
    );
  });
});

describe('coterie changes and coterie undo in seeded histories', function () {
  this.timeout(300_000);
  afterEach(() => site.stop());

  interface Call {
    readonly command: 'good' | 'bad' | 'worse';
    readonly writes: readonly (readonly [key: string, before: Row | undefined, after: Row | undefined])[];
  }

  for (const seed of [1, 2, 3])
    it(`match a model through a kill, a partition, a wiped folder and a migration, with the seed ${seed}`, async () => {
      await start({ nodes: 3, seed });
      const { c } = site;
      const { random } = c;
      const rows = new Map(Array.from({ length: 60 }, (_, n): [string, Row] => [`k${n}`, { n: -1 - n }]));
      await db.good('rows', [...rows]);
      const since = await site.mark();
      const set = (key: string, row: Row | undefined): unknown =>
        row ? rows.set(key, row) : rows.delete(key);
      /** The calls that are in force. */
      let calls: Call[] = [];
      let count = 0;
      const work = async (fault: () => void): Promise<void> => {
        const from = await site.mark();
        const made = Array.from({ length: 12 }, (): Call => {
          const keys = new Set(
            Array.from({ length: random.between(1, 3) }, () => random.pick([...rows.keys()])),
          );
          if (random.chance(0.3)) keys.add(`new${count++}`);
          const writes = [...keys].map((key) => {
            const before = rows.get(key);
            const after = key.startsWith('k') && random.chance(0.2) ? undefined : { n: ++count };
            set(key, after);
            return [key, before, after] as const;
          });
          return { command: random.pick(['good', 'bad', 'worse'] as const), writes };
        });
        // The calls share batches, in which they overwrite each other's rows.
        const answers = made.map(({ command, writes }) =>
          db[command](
            'rows',
            writes.map(([key, , after]) => [key, after ?? null]),
          ),
        );
        fault();
        await Promise.all(answers);
        calls.push(...made);
        const listed = await site.changes({ since: from });
        const ids = [...new Set(listed.map(({ id }) => id))];
        const byKey = (a: readonly unknown[], b: readonly unknown[]): number =>
          String(a[0]) < String(b[0]) ? -1 : 1;
        assert.deepEqual(
          ids.map((id) => {
            const own = listed.filter((each) => each.id === id);
            return [own[0]!.command, own.map(({ key, before, after }) => [key, before, after]).sort(byKey)];
          }),
          made.map(({ command, writes }) => [command, writes.toSorted(byKey)]),
        );
      };
      const undo = async (command: Call['command']): Promise<void> => {
        const staying: Call[] = [];
        for (const call of calls.toReversed()) {
          const isCovered = call.writes.some(([key]) =>
            staying.some(({ writes }) => writes.some(([own]) => own === key)),
          );
          if (call.command !== command || isCovered) staying.unshift(call);
          else for (const [key, before] of call.writes) set(key, before);
        }
        calls = staying;
        const isComplete = await site.undo({ since, command });
        assert.deepEqual(await db.all('rows'), Object.fromEntries(rows), site.output);
        assert.equal(
          isComplete,
          calls.every((call) => call.command !== command),
          site.output,
        );
      };

      await work(() => c.kill(2));
      c.start(2);
      await c.settled();
      await undo('worse');
      await work(() => c.partition([1, 2], [3]));
      c.heal();
      await c.settled();
      await undo('bad');
      await work(() => c.crash(3));
      c.disk(3).wipe();
      c.start(3);
      await c.settled();
      await migrate();
      for (const command of ['worse', 'bad', 'good', 'worse', 'bad'] as const) await undo(command);
    });
});
