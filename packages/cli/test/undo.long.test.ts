import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import readline from 'node:readline/promises';
import { mock } from 'node:test';
import { inspect } from 'node:util';
import { CoterieError, CsError, f64 } from '@coterie/sdk';
import { table, type TableType } from '@coterie/sdk/define';
import { z } from 'zod';
import { demandTable } from '../dist/archive/snapshots-at.js';
import type { ListedRow } from './simulated-archive.js';
import {
  FIRST,
  codeWith,
  connect,
  db,
  holds,
  numbers,
  site,
  start,
  type Row,
  type Writes,
} from './undo-site.js';

/** The request of `coterie clock --reset`. */
const RESET_CLOCK = 8;

const migration = {
  up: ({ name, ...rest }: Row) => ({ ...rest, names: [name] }),
  down: ({ names, ...rest }: Row) => ({ ...rest, name: (names as unknown[])[0] }),
  keeps: ['email'],
};
const MIGRATED = codeWith(table<Row>({ migrations: [migration] }).unique('email'));

async function migrate(): Promise<void> {
  await site.deploy(MIGRATED);
  while ((await db.migrate()) !== 'done') await site.c.run(100);
}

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

  it('does not claim to be complete if an unnamed call of the period may be one of the chosen calls', async () => {
    await db.bad('rows', numbers({ a: 2 }));
    const until = await site.mark();
    site.isUnnamed = () => true;
    await db.bad('rows', numbers({ b: 2 }));
    site.isUnnamed = () => false;
    assert.equal(await site.undo({ since, until, command: 'bad', 'dry-run': true }), true, site.output);
    assert.equal(await site.undo({ since, 'dry-run': true }), true, site.output);
    assert.equal(await site.undo({ since, command: '?', 'dry-run': true }), true, site.output);
    assert.equal(await site.undo({ since, command: 'bad' }), false);
    assert.match(site.output, /cannot tell whether 1 call named "\?"/);
    const doubtsOf = async (flags: object, key: string): Promise<number> => (
      await site.list({ since, ...flags }, true, { table: 'rows', key }),
      site.doubts
    );
    assert.deepEqual(
      [await doubtsOf({ user: 'eve' }, 'b'), await doubtsOf({ user: 'eve' }, 'a'), await doubtsOf({}, 'b')],
      [1, 0, 0],
    );
    await assert.rejects(site.undo({ since, user: 'eve' }), /no such call/);
    assert.match(site.output, /cannot tell whether 1 call named "\?"/);
    await holds({ a: 1, b: 2, c: 1 });
  });

  it('takes back a change of the order in a Set, a Map or an object, also field by field', async () => {
    const rowsIn = (order: string[]): Writes => {
      const entries = order.map((key) => [key, 1] as const);
      const values = { set: new Set(order), map: new Map(entries), object: Object.fromEntries(entries) };
      return [
        ...Object.entries(values).map(([key, value]) => [key, { value }] as const),
        ['top', values.object],
      ];
    };
    const hasOrder = async (rows: Writes): Promise<void> => {
      for (const [key, row] of rows) assert.equal(inspect(await db.get('rows', key)), inspect(row));
    };
    const withOwn = (rows: Writes): Writes => rows.map(([key, row]) => [key, { ...row, own: 1 }]);
    const [right, wrong] = [rowsIn(['x', 'y']), rowsIn(['y', 'x'])];
    await db.good('rows', right);
    since = await site.mark();
    await db.bad('rows', wrong);
    assert.equal(await site.undo({ since }), true);
    await hasOrder(right);
    await site.undo({ id: site.lastId });
    await hasOrder(wrong);
    await db.good('rows', withOwn(wrong));
    for (let run = 0; run < 2; run++) {
      assert.equal(await site.undo({ since, command: 'bad', partial: true }), true, site.output);
      await hasOrder(withOwn(right));
    }
  });

  it('takes back a repair that has only changed the order', async () => {
    await site.administer(async (admin) => {
      for (const list of [
        [1, 2],
        [2, 1],
      ])
        await admin.set('rows', 'a', { list: new Set(list) });
    });
    await site.undo({ id: (await site.changes({ since }))[1]!.id });
    assert.equal(inspect(await db.get('rows', 'a')), inspect({ list: new Set([1, 2]) }));
  });

  it('counts a later change of the order, and puts a deleted field back in its place', async () => {
    await db.good('rows', [['a', { first: 1, list: new Set([1]), last: 1 }]]);
    since = await site.mark();
    await db.bad('rows', [['a', { list: new Set([1, 2]), last: 1 }]]);
    await db.good('rows', [['a', { list: new Set([2, 1]), last: 1 }]]);
    assert.equal(await site.undo({ since, command: 'bad', partial: true }), false);
    assert.equal(inspect(await db.get('rows', 'a')), inspect({ first: 1, list: new Set([2, 1]), last: 1 }));
  });

  it('refuses the id of a call that a restore has abandoned', async () => {
    const { c } = site;
    const backup = c.node(1).backup()!;
    const idAfterRestore = async (key: string): Promise<string> => {
      await db.close();
      c.crash(1);
      c.disk(1).restore(backup);
      c.start(1);
      await c.settled();
      connect();
      await db.bad('rows', numbers({ [key]: 2 }));
      return (await site.changes({ command: 'bad' }))[0]!.id;
    };
    const [abandoned, present] = [await idAfterRestore('a'), await idAfterRestore('b')];
    await assert.rejects(site.undo({ id: abandoned }), /the archive has no call/);
    await holds({ a: 1, b: 2, c: 1 });
    await site.undo({ id: present });
    await holds({ a: 1, b: 1, c: 1 });
  });

  describe('with --partial, while other calls keep changing a row', () => {
    const undoWhile = (change: (row: Row) => Row): Promise<boolean> =>
      site.undo({ since, command: 'bad', partial: true }, (admin) => {
        const undo = admin.undo.bind(admin);
        admin.undo = async (part) => {
          for (const key of ['a', 'b']) await db.good('rows', [[key, change((await db.get('rows', key))!)]]);
          return undo(part);
        };
      });
    beforeEach(async () => {
      for (const key of ['a', 'b']) await db.bad('rows', [[key, { n: 2, added: true }]]);
      await db.good('rows', [['a', { n: 2, added: true, seen: 1 }]]);
    });

    it('puts back the fields that those calls leave alone', async () => {
      const count = (row: Row): Row => ({ ...row, seen: Number(row['seen'] ?? 0) + 1 });
      assert.equal(await undoWhile(count), true, site.output);
      assert.equal(await undoWhile(count), true, site.output);
      assert.match(site.output, /nothing to put back/);
      assert.deepEqual(await db.all('rows'), { a: { n: 1, seen: 2 }, b: { n: 1, seen: 1 }, c: { n: 1 } });
    });

    it('does not overwrite a field that changes after the plan was made', async () => {
      assert.equal(await undoWhile((row) => ({ ...row, n: 3 })), false);
      assert.match(site.output, /the row "a" of rows has changed meanwhile/);
      assert.equal(await site.undo({ since, command: 'bad', partial: true }), false);
      assert.deepEqual(await db.all('rows'), { a: { n: 3, seen: 1 }, b: { n: 3 }, c: { n: 1 } });
    });
  });

  it('plans with the present rows and timers, if the archive lacks their last changes', async () => {
    await db.bad('rows', [['a', { n: 2, added: true }]]);
    await db.bad('rows', numbers({ b: 2 }));
    await db.bad('rows', numbers({ c: 2 }));
    await db.lease('job', 1000, 'mail');
    const from = Date.parse(await site.mark());
    await db.good('rows', [['a', { n: 3, added: true }]]);
    await db.good('rows', numbers({ b: null }));
    site.gap = { from, to: Date.parse(await site.mark()) };
    await site.undo({ since, 'dry-run': true });
    assert.match(site.output, /go back:\n {2}rows "c".*\n {2}rows "job".*\nLeaving 2 calls alone/);
    assert.match(site.output, /rows "a" was changed since by a call that the archive lacks/);
    assert.match(site.output, /1 \(mail\) has run.*\nWould put back 2 rows\./);
    await site.undo({ since, partial: true });
    assert.match(site.output, /rows "a": {"n":3,"added":true} -> {"n":3}\n[^]*Put back 3 rows\./);
    await holds({ a: 3, c: 1 });
  });

  describe('of rows that have missed a default', () => {
    const Person = z.object({ email: z.number() });
    const livingIn = (land: string) => Person.extend({ land: z.string().default(land) });
    const SAME = { up: (row: Row) => row, down: (row: Row) => row };
    const deploy = async (...tables: TableType<unknown, unknown>[]): Promise<void> => {
      for (const people of tables) {
        await site.deploy(codeWith(people));
        await site.c.run(1000);
      }
    };
    const undoesTo = async (land: string): Promise<void> => {
      for (let run = 0; run < 2; run++)
        assert.equal(await site.undo({ since, command: 'bad' }), true, site.output);
      assert.deepEqual(await db.all('people'), {
        p: { email: 1, land },
        q: { email: 2, land },
        r: { email: 3, land },
      });
    };
    beforeEach(async () => {
      await db.good(
        'people',
        ['p', 'q', 'r'].map((key, at) => [key, { email: at + 1 }]),
      );
      since = await site.mark();
      await db.bad('people', [
        ['p', null],
        ['q', { email: -2 }],
      ]);
    });

    it('gives them the default that the other rows have stored, which is no later change', async () => {
      await deploy(table(livingIn('de')), table(livingIn('us')));
      await undoesTo('de');
    });

    it('does so for an indexed default whose field has become optional', async () => {
      await deploy(
        table(livingIn('de')).index('land'),
        table(Person.extend({ land: z.string().optional() })),
      );
      await undoesTo('de');
    });

    for (const isIndexed of [false, true])
      it(`does so if the table was empty when it got a default ${isIndexed ? 'with' : 'without'} an index`, async () => {
        await db.bad('people', numbers({ q: null, r: null }));
        const first = table(livingIn('de'));
        await deploy(isIndexed ? first.index('land') : first, table(livingIn('us')));
        await undoesTo('de');
      });

    it('does so for a default that a migration has stored', async () => {
      const upper = { ...SAME, up: (row: Row) => ({ ...row, land: String(row['land']).toUpperCase() }) };
      await deploy(
        table(livingIn('de'), { migrations: [SAME] }),
        table(livingIn('us'), { migrations: [SAME, upper] }),
      );
      while ((await db.migrate()) !== 'done') await site.c.run(100);
      await undoesTo('DE');
    });

    it('does not count a write that has only stored the default', async () => {
      await deploy(table(livingIn('de'), { migrations: [SAME] }));
      await db.good('people', [['q', (await db.get('people', 'q'))!]]);
      await undoesTo('de');
    });

    it('gives no default to a row that was written without it afterwards', async () => {
      await deploy(table(livingIn('de')), table(Person.extend({ land: z.string().optional() })));
      await db.good('people', [['s', { email: 4 }]]);
      await db.bad('people', [['s', null]]);
      assert.equal(await site.undo({ since, command: 'bad' }), true, site.output);
      assert.deepEqual(
        [await db.get('people', 'p'), await db.get('people', 's')],
        [{ email: 1, land: 'de' }, { email: 4 }],
      );
    });
  });

  it('refuses an empty name of a user', () =>
    assert.rejects(site.undo({ since, user: '' }), /--user and --command need a name/));

  for (const isReset of [false, true])
    it(`refuses a period without an end if the time of the engine ${isReset ? 'was' : 'is'} ahead`, async () => {
      const { c } = site;
      const DAY_MS = 86_400_000;
      const clock = mock.method(Date, 'now', () => Math.floor(c.wall) + (isReset ? 2 * DAY_MS : 0));
      try {
        c.stepClock(1, DAY_MS);
        await c.run(5000);
        await db.good('rows', numbers({ a: 2 }));
        since = await site.mark();
        c.stepClock(1, -DAY_MS);
        await c.run(5000);
        if (isReset) {
          const operator = c.node(1).connect(FIRST.service);
          let outcome: number | undefined;
          operator.onFrame = ({ error }) => void (outcome = error);
          operator.request(RESET_CLOCK, f64, -DAY_MS);
          await c.runUntil(() => outcome !== undefined);
          assert.equal(outcome, CsError.OK);
        }
        await db.bad('rows', numbers({ b: 2 }));
        await assert.rejects(site.undo({ since }), /the time of the engine was ahead.*--until/);
        const [{ time }] = (await site.changes({ command: 'bad' })) as [ListedRow];
        assert.equal(await site.undo({ since: time }), true, site.output);
        await holds({ a: 2, b: 1, c: 1 });
        assert.equal(await site.undo({ since, until: 'latest' }), true, site.output);
        await holds({ a: 1, b: 1, c: 1 });
      } finally {
        clock.mock.restore();
      }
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

  describe('of a large clear that both releases have worked on', () => {
    beforeEach(async () => {
      for (let from = 0; from < 1500; from += 500) await db.fill('people', from, 500);
      since = await site.mark();
    });

    it('takes back the deletions after an unnamed call', async () => {
      site.isUnnamed = ({ text }) => text.includes('"wipe"');
      await db.wipe('people');
      assert.equal(await site.undo({ since }), true, site.output);
      assert.equal(await db.size('people'), 1500);
    });

    it('does not claim to be complete if it leaves out unnamed deletions', async () => {
      site.isUnnamed = ({ text }) => text.includes('"$clear"');
      await db.wipe('people');
      const until = await site.mark();
      assert.equal(await site.undo({ since, until, 'dry-run': true }), true, site.output);
      const [id] = /\S+(?= {2}\S+ {2}wipe )/.exec(site.output)!;
      assert.equal(await site.undo({ id }), false);
      assert.match(site.output, /cannot tell whether \d+ calls? named "\?"/);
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

  it('knows a table only by its stored name when there is no node', async () => {
    const records = [...site.c.node(1).backup()!.get('db')!];
    const reader = { stateAt: async () => ({ records, time: 0, isExact: true }) };
    await demandTable(reader, 'db', 'counters');
    await assert.rejects(
      demandTable(reader, 'db', 'stats'),
      /no table is stored as "stats", only as .*counters/,
    );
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
