import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { table } from '@coterie/sdk/define';
import { named } from '../dist/definition/catalog.js';
import { Batch } from '../dist/ring/tables/batch.js';
import { Rollout } from './rollout.js';

const rowsOf = () => table({ unique: ['mail'], indexes: ['owner', 'size'] });
const tablesOf = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`t${at}`, rowsOf()]));

afterEach(() => mock.restoreAll());

describe('an engine with many tables', () => {
  it('declares 150 tables on one copy of the catalog, and enforces their rules', () => {
    const alter = mock.method(Batch.prototype, 'alter');
    const node = new Rollout(1, table(), { tables: tablesOf(150) }).node(1);
    assert.equal(alter.mock.callCount(), 1);
    const put = (key: number) => node.command((rows) => void rows.set(key, { mail: 'ann' }), 't149');
    put(1);
    assert.throws(() => put(2), /mail/);
  });

  it('looks at no table to find that a catalog still needs no work', () => {
    const site = new Rollout(1, table(), { tables: tablesOf(3) });
    let reads = 0;
    for (const each of site.machine.catalog.tables)
      for (const field of ['name', 'clearing'] as const) {
        const value = each[field];
        Object.defineProperty(each, field, { get: () => (reads++, value) });
      }
    site.node(1).step(() => undefined);
    reads = 0;
    assert.equal(site.node(1).isDue, false);
    assert.equal(reads, 0);
  });

  it('drops an unused index once the absent voter that may use it has been removed', () => {
    const site = new Rollout(2, table({ indexes: ['owner'] })).stop(2);
    const indexes = (): number => named(site.settle().machine.catalog.tables, 'rows')!.indexes.length;
    site.deploy(1, table());
    assert.equal(indexes(), 1);
    site.voters.pop();
    assert.equal(indexes(), 0);
  });
});
