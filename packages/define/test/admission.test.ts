import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { z } from 'zod';
import { Rollout, type Rows } from './rollout.js';

const Host = z.object({ host: z.string() });
const WithEnv = Host.extend({ env: z.string().default('p'.repeat(100)) });
const [FIT, UNFIT] = [{ host: 'h' }, { host: 1 }];

/** Two nodes whose table has these rows. */
function siteWith(count: number, row: Record<string, unknown>, first: Rows = table()): Rollout {
  const site = new Rollout(2, first);
  site.node(2).fill(0, count, row);
  return site;
}

describe('A node that starts with a new schema', () => {
  it('is ready at once if the table has no rows', () => {
    assert.equal(siteWith(0, FIT).install(1, table(Host).index('host')).reason, undefined);
    const site = siteWith(1, FIT);
    assert.equal(site.install(1, table(), { tables: { added: table(Host) } }).reason, undefined);
    assert.match(site.install(1, table(Host), { tables: { added: table(Host) } }).reason!, /being checked/);
  });

  it('is not ready before its scan has begun, nor before the last row is checked', () => {
    const node = siteWith(101, FIT).install(1, table(Host));
    assert.match(node.reason!, /being checked against/);
    node.step();
    assert.match(node.reason!, /being checked against/);
    node.step();
    assert.equal(node.reason, undefined);
  });

  it('is ready only when the last unfit row is repaired, also if the list had no room for it', () => {
    const site = siteWith(101, UNFIT);
    const node = site.deploy(1, table(Host));
    assert.match(node.reason!, /do not fit/);
    site.node(2).fill(0, 100, FIT);
    site.settle();
    assert.match(node.reason!, /do not fit/);
    site.node(2).fill(100, 101, FIT);
    site.settle();
    assert.equal(node.reason, undefined);
  });

  it('stays ready if other code writes an unfit row later, unless its own copy was not current', () => {
    const reasons = [true, false].map((isCurrent) => {
      const site = Object.assign(siteWith(1, FIT), { isCurrent });
      const node = site.deploy(1, table(Host));
      assert.equal(node.reason, undefined);
      site.node(2).fill(1, 2, UNFIT);
      site.settle();
      return node.reason !== undefined;
    });
    assert.deepEqual(reasons, [false, true]);
  });

  it('does not wait for the scan of a schema that may already be in use', () => {
    const site = siteWith(1, UNFIT);
    site.withoutHistory();
    assert.equal(site.install(1, table(Host)).reason, undefined);
  });

  it('waits for the defaults that an index needs, unless they cannot be stored', () => {
    const untried = (maxBytes: number) => {
      const site = siteWith(101, FIT);
      site.withoutHistory();
      return site.install(1, table(WithEnv).index('env'), { maxBytes });
    };
    const node = untried(1_000_000);
    assert.match(node.reason!, /missing defaults/);
    node.step();
    assert.match(node.reason!, /missing defaults/);
    while (node.scan!.backfill !== undefined) node.step();
    assert.doesNotMatch(node.reason ?? '', /missing defaults/);
    const full = untried(4000);
    full.step();
    assert.ok(full.scan!.backfill!.error);
    assert.doesNotMatch(full.reason ?? '', /missing defaults/);
  });
});

describe('A node that starts with a new index', () => {
  const ODD = { host: ['a'] };

  it('is ready when the index is built, and not before', () => {
    const site = siteWith(300, FIT);
    const node = site.install(1, table().index('host'));
    assert.match(node.reason!, /being built/);
    node.step();
    assert.match(node.reason!, /being built/);
    site.settle();
    assert.equal(node.reason, undefined);
  });

  it('is not ready while a row cannot be indexed, if any member lacks the index', () => {
    const site = siteWith(1, ODD);
    assert.match(site.deploy(1, table().index('host')).reason!, /cannot be built/);
    assert.equal(site.deploy(2, table().index('host')).reason, undefined);
  });

  it('does not count a member that lacks the whole table', () => {
    const site = siteWith(1, ODD);
    site.install(2, table(), { summary: () => ({ tables: [] }) });
    assert.equal(site.deploy(1, table().index('host')).reason, undefined);
  });

  it('is ready in spite of such a row if a rollback brings the index back', () => {
    const site = siteWith(1, FIT, table().index('host')).deployAll(table());
    site.node(2).fill(0, 1, ODD);
    assert.equal(site.deploy(1, table().index('host')).reason, undefined);
    assert.ok(site.table.indexes[0]!.backfill!.error);
  });

  it('waits if other code has written 500 rows that the index lacks, but not for 499', () => {
    const migrations = [{ up: (row: object) => row, down: (row: object) => row }] as never;
    const indexed = table({ migrations }).index('host');
    const reasons = [499, 500].map((count) => {
      const site = siteWith(1, FIT, table(Host));
      assert.equal(site.deploy(1, indexed).reason, undefined);
      site.node(2).fill(1, 1 + count, FIT);
      return site.install(1, indexed).reason !== undefined;
    });
    assert.deepEqual(reasons, [false, true]);
  });
});

describe('A node that waits for its rows', () => {
  const OTHER = { tables: { other: table() } };

  it('leaves a job to a member with the earlier code that has its action', () => {
    const site = siteWith(1, UNFIT);
    const { admission } = site.deploy(1, table(Host), OTHER);
    assert.deepEqual([admission.leavesToOthers('job'), admission.leavesToOthers('newJob')], [true, false]);
    site.node(2).fill(0, 1, FIT);
    site.settle();
    assert.equal(admission.leavesToOthers('job'), false);
  });

  it('leaves a job to a member that lacks only one of its indexes', () => {
    const site = siteWith(1, FIT, table().index('a'));
    assert.equal(site.install(1, table().index('a').index('host')).admission.leavesToOthers('job'), true);
  });

  it('runs its jobs itself if no member with the earlier code can', () => {
    const site = siteWith(1, UNFIT);
    const node = site.deploy(1, table(Host));
    const others = [
      () => site.deploy(2, table(), { summary: () => ({ names: undefined }) }),
      () => site.deploy(2, table(), { summary: () => ({ tables: [] }) }),
      () => site.deploy(2, table(Host)),
      () => site.stop(2),
    ];
    for (const change of others) {
      change();
      assert.deepEqual([node.reason !== undefined, node.admission.leavesToOthers('job')], [true, false]);
    }
  });
});
