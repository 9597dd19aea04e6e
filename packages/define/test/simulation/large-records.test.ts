import assert from 'node:assert/strict';
import { table, type TableType } from '@coterie/sdk/define';
import type { ClusterOptions } from '@coterie/testkit';
import { z } from 'zod';
import { deployed } from '../defined-engines.js';
import { migrated } from '../desk.js';
import { NOTE, contentsOf, fill, machineOf, storeOf } from '../passes-site.js';
import type { Row } from '../schema-site.js';

const ROWS = 3000;
/** An ordinary batch, and the slice that exceeds it. */
const ORDINARY_BYTES = 30_000;

const migrating = (up: (row: Row) => Row): TableType<unknown, unknown> =>
  table<Row>({ indexes: ['a'], migrations: [{ up, down: ({ e: _, ...row }: Row) => row, keeps: ['a'] }] });
const plain = table<Row>().index('a');

/** Fills the table, and notes the size of each later record that node 2 receives. */
async function prepared(first: TableType<unknown, unknown>, options: Partial<ClusterOptions> = {}) {
  const code = storeOf(first);
  const { c, install } = await deployed(code, options);
  await fill(c.use(code), ROWS);
  await c.run(100);
  const records: { bytes: number; keys: number; hasCalls: boolean; at: number }[] = [];
  const watch = (current = code): void => {
    const machine = machineOf(c, current, 2);
    const commit = machine.commit.bind(machine);
    machine.commit = (step, record) => {
      records.push({
        bytes: Buffer.byteLength(step.record),
        keys: record.writes.length,
        hasCalls: record.groups.length > 0,
        at: c.now,
      });
      return commit(step, record);
    };
  };
  const largest = (what: 'bytes' | 'keys'): number => Math.max(...records.map((record) => record[what]));
  return { c, code, install, watch, largest, records };
}

type Prepared = Awaited<ReturnType<typeof prepared>>;
const PASSES: Record<string, (site: Prepared) => Promise<void>> = {
  async 'a migration'({ c, install, watch }) {
    const next = storeOf(migrating((row) => ({ ...row, e: 1 })));
    await install(next, [1, 3]);
    await install(next, [2]);
    watch(next);
    await migrated(c, c.use(next));
    assert.match([...machineOf(c, next, 2).store.scan('rrows/')].at(-1)![1], /^1j.*"e":1/);
  },
  async 'the build of an index'({ c, install, watch }) {
    const next = storeOf(table<Row>().index('a').index('note'));
    watch();
    await install(next, [1]);
    assert.equal(await c.use(next).count('note'), ROWS);
  },
  async 'a scan that stores defaults'({ c, install, watch }) {
    const next = storeOf(
      table(z.looseObject({ a: z.number(), e: z.number().default(1) }))
        .index('a')
        .index('e'),
    );
    watch();
    await install(next, [1]);
    assert.equal(await c.use(next).count('e'), ROWS);
  },
};

describe('The records of a pass over a table', function () {
  this.timeout(900_000);

  for (const [name, pass] of Object.entries(PASSES)) {
    it(`are large for ${name} while the engine has no calls`, async () => {
      const site = await prepared(plain);
      await pass(site);
      assert.ok(
        site.largest('bytes') > 75_000 && site.largest('bytes') < 100_000,
        `${site.largest('bytes')}`,
      );
    });
  }

  it('have a limited number of keys if the keys are short, because each member applies them in one turn', async () => {
    const { c, install, watch, largest } = await prepared(plain);
    const next = storeOf(table<Row>().index('a').index('b'));
    watch();
    await install(next, [1]);
    assert.equal(await c.use(next).count('b'), ROWS);
    assert.ok(largest('keys') >= 1000 && largest('keys') < 1110, `${largest('keys')}`);
  });

  for (const node of [1, 3])
    it(`stay small while node ${node} has calls`, async () => {
      const { c, install, watch, largest } = await prepared(plain);
      const next = storeOf(migrating((row) => ({ ...row, e: 1 })));
      await install(next);
      const caller = c.use(next, node);
      await caller.ping();
      watch(next);
      let isDone = false;
      const migration = migrated(c, c.use(next)).then(() => (isDone = true));
      while (!isDone) await caller.ping();
      await migration;
      assert.ok(largest('bytes') > 10_000 && largest('bytes') < ORDINARY_BYTES, `${largest('bytes')}`);
    });

  for (const transport of ['udpu', 'knet'] as const)
    it(`delay a lone call by some milliseconds at most, over ${transport} at 1 Gbit/s`, async () => {
      const { c, install, watch, largest, records } = await prepared(plain, { transport });
      const next = storeOf(migrating((row) => ({ ...row, e: NOTE.repeat(25) })));
      await install(next);
      c.network.bandwidth = 125_000;
      const callers = c.ids.map((node) => c.use(next, node));
      for (const caller of callers) await caller.ping();
      watch(next);
      const delays: number[] = [];
      while ((await callers[0]!.migrate()) !== 'done')
        for (const caller of callers) {
          await c.run(30);
          const began = c.now;
          await caller.ping();
          delays.push(records.findLast(({ hasCalls }) => hasCalls)!.at - began);
        }
      assert.ok(largest('bytes') > 75_000 && delays.length >= 3);
      assert.ok(Math.max(...delays) < 6, delays.join(' '));
    });

  it('fit into a message if a row grows to 1 MB, wherever in a record or a slice that row comes', async () => {
    const { c, install, watch, largest } = await prepared(plain);
    const huge = 'h'.repeat(999_900 - 2 * NOTE.length);
    // Each of these rows ends a record, so the gap before the next one is its position in the next record.
    const keys = [1000, 1001, 1060, 1330, 1610, 1900, 2200, 2510];
    const next = storeOf(migrating((row) => ({ ...row, e: keys.includes(row['a'] as number) ? huge : 1 })));
    await install(next);
    watch(next);
    const client = c.use(next);
    assert.equal(await client.migrate(), 'running');
    await c.run(5000);
    assert.equal(await client.migrate(), 'done');
    for (const key of keys) assert.ok((await client.get(key))!['e'] === huge);
    assert.ok(largest('bytes') > huge.length && largest('bytes') < 2 ** 20);
  });

  it('keep what a timer has written to the next rows earlier in the same record', async () => {
    const { c, install } = await prepared(plain);
    const next = storeOf(migrating((row) => ({ ...row, e: 1 })));
    await install(next);
    const client = c.use(next);
    assert.equal(await client.migrate(), 'running');
    await client.markEveryHundredth(0);
    await c.run(5000);
    assert.equal(await client.migrate(), 'done');
    assert.equal(await client.marked(), ROWS);
  });
});

describe('Clearing a large table', function () {
  this.timeout(900_000);
  const indexed = table(z.looseObject({ a: z.number() }))
    .unique('a')
    .index('b')
    .index('c.d');

  it('deletes the rows and the entries of all indexes, and keeps the counts right', async () => {
    const { c, code, watch, largest } = await prepared(indexed);
    const client = c.use(code);
    const before = contentsOf(machineOf(c, code, 2));
    watch();
    await client.reset();
    await c.run(2000);
    const { keys, uncountedBytes } = contentsOf(machineOf(c, code, 2));
    // The scan and the index with a path each keep the key that tells that they exist.
    assert.deepEqual([keys.length, uncountedBytes], [2, before.uncountedBytes]);
    assert.ok(largest('keys') < 1500, `${largest('keys')}`);
    await client.fill(0, 10);
    assert.deepEqual(
      await Promise.all([client.size(), ...['a', 'b', 'c.d'].map(client.count)]),
      [10, 10, 10, 10],
    );
  });

  for (const longKeys of [40, 70])
    it(`copies a new row of 1 MB in a record that fits into a message, after ${longKeys} long keys`, async () => {
      const { c, code, watch, largest, records } = await prepared(table<Row>().index('note'));
      // In one of the cases, the record that deletes the last long key has no room for the new row.
      await c.use(code).putLongKeys(longKeys);
      watch();
      const row = { huge: 'h'.repeat(990_000) };
      await c.use(code).reset(row);
      await c.run(2000);
      assert.deepEqual([await c.use(code).get(0), await c.use(code).size()], [row, 1]);
      assert.ok(largest('bytes') < 2 ** 20);
      assert.ok(records.some(({ bytes }) => bytes > 75_000 && bytes < 100_000));
    });
});
