import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { z } from 'zod';
import { named } from '../dist/definition/catalog.js';
import type { Scan } from '../dist/definition/scans.js';
import { unfitRows } from '../dist/handlers/unfit-rows.js';
import { Rollout, type Member, type Rows } from './rollout.js';

const Host = z.object({ host: z.string() });
const LongHost = z.object({ host: z.string().min(5) });
const Noted = Host.extend({ note: z.object({ x: z.string() }).optional() });
const WithEnv = Host.extend({ env: z.string().default('prod') });
const [FIT, UNFIT, COMPLETE] = [{ host: 'h' }, { host: 1 }, { host: 'h', env: 'prod' }];

function siteWith(
  nodes: number,
  count: number,
  row: Record<string, unknown>,
  first: Rows = table(),
): Rollout {
  const site = new Rollout(nodes, first);
  site.node(1).fill(0, count, row);
  return site;
}

const listed = ({ machine }: Rollout, node: Member) => unfitRows(machine.store, node.scan!);

describe('The check of an unproven schema', () => {
  it('ends when all members have the schema, and not before', () => {
    const site = siteWith(2, 1, FIT);
    const node = site.deploy(1, table(Host));
    assert.deepEqual([node.scan!.isUnproven, site.table.history], [true, ['']]);
    site.deploy(2, table(Host));
    assert.deepEqual([node.scan!.isUnproven, site.table.history], [undefined, ['', node.digest]]);
  });

  it('does not end while a row is unchecked or unfit', () => {
    const site = siteWith(2, 101, FIT);
    site.node(1).fill(100, 101, UNFIT);
    site.deployAll(table(Host));
    assert.equal(site.node(1).scan!.isUnproven, true);
    site.node(1).fill(100, 101, FIT);
    assert.equal(site.settle().node(1).scan!.isUnproven, undefined);

    const late = siteWith(2, 1, FIT);
    late.deploy(1, table(Host));
    late.node(2).fill(0, 1, UNFIT);
    assert.equal(late.deploy(2, table(Host)).scan!.isUnproven, true);
  });

  it('blames a schema only for the rows that fitted the previous one', () => {
    const site = siteWith(1, 1, FIT, table(Host)).deployAll(table());
    site.node(1).fill(0, 1, UNFIT);
    site.withoutHistory();
    site.deploy(1, table(Host));
    site.node(1).fill(1, 2, FIT);
    const node = site.deploy(1, table(LongHost));
    assert.deepEqual(
      listed(site, node).map(({ key, isOlder }) => [key, isOlder]),
      [
        [1, false],
        [0, true],
      ],
    );
  });

  it('is repeated after a rollback, which itself has none', () => {
    const site = siteWith(1, 1, FIT, table(Host)).deployAll(table(Noted));
    const back = site.install(1, table(Host));
    back.step(() => undefined);
    assert.deepEqual([back.scan!.isUnproven, site.table.history], [undefined, [back.digest]]);
    const again = site.settle().install(1, table(Noted));
    again.step(() => undefined);
    assert.equal(again.scan!.isUnproven, true);
  });

  it('is omitted for the last eight schemas only', () => {
    const site = new Rollout(1, table());
    const digests = Array.from({ length: 9 }, (_, at) => site.deploy(1, table(z.string().min(at))).digest);
    assert.deepEqual(site.table.history, digests.slice(1));
  });

  it("keeps an operator's acceptance until all voters have left the schema or index that needed it", () => {
    const site = siteWith(2, 1, UNFIT);
    const node = site.deploy(1, table(Host).index('host'));
    const { signature } = site.table.indexes[0]!;
    const waived = [node.digest, signature];
    node.step((batch) =>
      batch.alter(({ tables }) => void (named(tables, 'rows')!.acceptedByOperator = waived)),
    );
    assert.deepEqual(site.settle().stop(1).table.acceptedByOperator, waived);
    assert.deepEqual(site.deployAll(table(Host).index('host')).table.acceptedByOperator, waived);
    assert.deepEqual(site.deployAll(table().index('host')).table.acceptedByOperator, [signature]);
    assert.deepEqual(site.deployAll(table()).table.acceptedByOperator, []);
  });
});

describe('A scan', () => {
  it('is kept for the schemas of the members, and for the last one that all have had', () => {
    const site = siteWith(2, 1, FIT, table(Host));
    const scans = () =>
      site.table.derived!.filter(({ fields }) => fields.length === 0).map((each) => each.derivation);
    const host = site.node(1).digest;
    const noted = site.deploy(1, table(Noted).index('note.x')).digest;
    const failed = site.deploy(2, table(Host.extend({ credits: z.number() }))).digest;
    assert.deepEqual(scans(), [host, noted, failed]);
    site.deploy(2, table(Noted).index('note.x'));
    assert.deepEqual([scans(), site.table.derived!.length], [[noted], 2]);
  });

  it('lists 100 unfit rows, counts the others, and looks for them once the listed ones are repaired', () => {
    const site = siteWith(2, 250, UNFIT);
    const node = site.deploy(1, table(Host));
    const state = () => [listed(site.settle(), node).length, node.scan!.unlisted, node.scan!.hasUnfit];
    assert.deepEqual(state(), [100, 150, true]);
    site.node(2).fill(0, 99, FIT);
    assert.deepEqual(state(), [1, 150, true]);
    node.fill(99, 100, FIT);
    node.step(() => undefined);
    assert.equal(node.scan!.isChecked, false);
    assert.deepEqual(state(), [100, 50, true]);
    assert.equal(node.scan!.isChecked, true);
    site.node(2).fill(100, 250, FIT);
    assert.deepEqual(state(), [0, undefined, undefined]);
  });

  it('keeps a listed row that is written again, and remembers a further one, when the list is full', () => {
    const site = siteWith(2, 100, UNFIT);
    const node = site.deploy(1, table(Host));
    const afterWrite = (key: number) => {
      site.node(2).fill(key, key + 1, { host: 2 });
      return [listed(site.settle(), node).length, node.scan!.unlisted];
    };
    assert.deepEqual(afterWrite(5), [100, undefined]);
    assert.deepEqual(afterWrite(100), [100, 1]);
    assert.deepEqual(afterWrite(100), [100, 1]);
  });

  it('has room for 100 new faults beside the older ones', () => {
    const site = siteWith(1, 50, UNFIT);
    site.withoutHistory();
    site.deploy(1, table(Host)).fill(50, 150, FIT);
    const node = site.deploy(1, table(LongHost));
    assert.deepEqual([listed(site, node).length, node.scan!.unlisted], [150, undefined]);
  });

  it('checks the rows that other code writes or deletes behind its pass, and then resumes the pass', () => {
    const site = siteWith(2, 250, FIT);
    site.node(2).fill(249, 250, UNFIT);
    site.node(2).fill(1, 2, UNFIT);
    const node = site.install(1, table(Host));
    node.step();
    site.node(2).command((rows) => (rows.set(0, UNFIT), rows.delete(1), rows.set(2, { host: 'other' })));
    node.step();
    assert.deepEqual([listed(site, node).map(({ key }) => key), node.scan!.backfill!.rows], [[0], 100]);
    node.step();
    assert.equal(node.scan!.backfill!.rows, 200);
    assert.deepEqual(
      listed(site.settle(), node).map(({ key }) => key),
      [0, 249],
    );
  });

  it('checks all rows that other code has written, also if they need several slices', () => {
    const site = siteWith(2, 0, FIT);
    const node = site.deploy(1, table(Host));
    site.node(2).fill(0, 150, FIT);
    site.node(2).fill(150, 151, UNFIT);
    assert.deepEqual(
      [listed(site.settle(), node).map(({ key }) => key), node.scan!.hasPending],
      [[150], false],
    );
  });

  it('notices one unfit row among fitting ones that other code has written, and counts only that', () => {
    const site = siteWith(2, 1, FIT);
    const node = site.deploy(1, table(Host));
    site.node(2).fill(1, 2, FIT);
    node.step();
    assert.deepEqual([node.scan!.hasUnfit, node.scan!.unlisted], [undefined, undefined]);
    site.node(2).command((rows) => (rows.set(2, FIT), rows.set(3, UNFIT)));
    node.step();
    assert.deepEqual([node.scan!.hasUnfit, node.scan!.unlisted], [true, undefined]);
  });

  it('ends a slice after the row that uses up the time of the batch', () => {
    const site = siteWith(1, 5, FIT);
    const node = site.install(1, table(Host.refine(() => (site.time.advance(2), true))));
    node.step();
    assert.equal(node.scan!.backfill!.rows, 2);
  });

  it('ends a slice before the long keys that it has to list or unmark could exceed a message', () => {
    const afterSlice = (row: Record<string, unknown>, isPending: boolean): Scan => {
      const site = siteWith(2, 1, FIT);
      if (isPending) site.deploy(1, table(Host));
      site.node(2).command((rows) => {
        for (let at = 0; at < 20; at++) rows.set(`${at}`.padEnd(900, 'k') as never, { ...row });
      });
      const node = site.install(1, table(Host));
      node.step();
      return node.scan!;
    };
    assert.equal(afterSlice(FIT, false).backfill, undefined);
    assert.equal(afterSlice(UNFIT, false).backfill!.rows, 10);
    assert.equal(afterSlice(FIT, true).hasPending, true);
  });

  it('ends a slice before its rows or its changes could exceed a message', () => {
    const sliceOf = (row: Record<string, unknown>, rows: Rows): number => {
      const node = siteWith(1, 101, row).install(1, rows);
      node.step();
      return node.scan!.backfill!.rows!;
    };
    const large = Host.extend({ env: z.string().default('e'.repeat(200)) });
    assert.equal(sliceOf(FIT, table(Host)), 100);
    assert.equal(sliceOf({ host: 'h'.repeat(1000) }, table(Host)), 65);
    assert.ok(sliceOf(FIT, table(large).index('env')) <= 40);
  });
});

describe('The defaults of a new schema', () => {
  it('are stored when all voters have the schema, and not while one is absent or has other code', () => {
    const site = siteWith(2, 1, FIT).deployAll(table(Host));
    site.deploy(1, table(WithEnv));
    assert.deepEqual(site.stored(0), FIT);
    assert.deepEqual(site.stop(2).stored(0), FIT);
    const node = site.deploy(2, table(WithEnv));
    assert.deepEqual([site.stored(0), node.scan!.defaults], [COMPLETE, 'stored']);
  });

  it('are not stored while the schema is unproven, or while a migration is pending', () => {
    const failing = siteWith(1, 1, FIT);
    failing.node(1).fill(1, 2, UNFIT);
    assert.deepEqual(failing.deployAll(table(WithEnv)).stored(0), FIT);
    const migrations = [{ up: (row: object) => row, down: (row: object) => row }] as never;
    assert.deepEqual(siteWith(1, 1, FIT).deployAll(table(WithEnv, { migrations })).stored(0), FIT);
  });

  it('are stored at once for an index, also for one that is added later', () => {
    const site = siteWith(2, 1, FIT);
    site.deploy(1, table(WithEnv).index('host'));
    assert.deepEqual(site.stored(0), FIT);
    site.deploy(1, table(WithEnv).index('host').index('env'));
    assert.deepEqual(site.stored(0), COMPLETE);
    site.node(2).fill(1, 2, FIT);
    assert.deepEqual(site.settle().stored(1), COMPLETE);
  });

  it('cause no second pass if the schema has none', () => {
    assert.equal(siteWith(1, 1, FIT).deploy(1, table(Host)).scan!.defaults, undefined);
  });

  it('wait while the engine is nine tenths full, unless an index needs them', () => {
    const Large = Host.extend({ env: z.string().default('e'.repeat(400)) });
    const filled = (rows: Rows, maxBytes = 2 ** 20): Rollout =>
      siteWith(1, 400, FIT).deployAll(rows, { maxBytes });
    const bytesOf = ({ machine }: Rollout): number => Number(machine.store.get('b'));
    const needed = bytesOf(filled(table(Large)));
    assert.equal(filled(table(Large), Math.ceil(needed / 0.89)).node(1).scan!.defaults, 'stored');

    const site = filled(table(Large), Math.ceil(needed / 0.99));
    const { error, rows } = site.node(1).scan!.backfill!;
    assert.match(error!, /nearly full/);
    assert.ok(rows! > 0 && bytesOf(site) < needed);
    const node = site.deploy(1, table(Large));
    site.time.advance(29_999);
    assert.equal(node.isDue, false);
    site.time.advance(1);
    assert.deepEqual([bytesOf(site.settle()), node.scan!.defaults], [needed, 'stored']);

    const withIndex = table(Large.extend({ n: z.number().default(1) })).index('n');
    const indexed = filled(withIndex, Math.ceil(bytesOf(filled(withIndex)) / 0.99));
    assert.equal(indexed.node(1).scan!.defaults, 'stored');
  });

  it('are not needed for the scan of a full engine', () => {
    const node = siteWith(1, 200, UNFIT).deploy(1, table(Host), { maxBytes: 2000 });
    assert.deepEqual([node.scan!.isChecked, node.scan!.unlisted], [true, 100]);
  });
});
