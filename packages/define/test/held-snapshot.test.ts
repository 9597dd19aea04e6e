import assert from 'node:assert/strict';
import { schemasOf } from '../dist/definition/table-schema.js';
import { table } from '../dist/definition/table.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { HeldSnapshot } from '../dist/ring/repair/held-snapshot.js';
import { PagedStore } from '../dist/storage/paged-store.js';

const line = (key: string, row: object, shape = 0): string => `${key}\t${encodeRow(row, shape)}`;

describe('The snapshot that a client reads', () => {
  const up = ({ n }: { n: number }): object => (n < 0 ? assert.fail('negative') : { n: n + 1 });

  /** A snapshot of the tables `a` and `b`, of which only `b` is wanted in the shape of the code. */
  function snapshotOf(store: PagedStore): HeldSnapshot {
    const [migrated] = schemasOf({ b: table({ migrations: [{ up, down: Object }] as never }) }, assert.ok);
    return new HeldSnapshot(store, [{ prefix: 'ra/' }, { prefix: 'rb/', migrated }]);
  }

  /** Reads a part to its end. Each read that has lines must run under the time limit exactly if `migrates`. */
  function readAll(snapshot: HeldSnapshot, part: 'log' | 'pages', at: number, migrates: boolean): string[] {
    const all: string[] = [];
    for (let reads = 0; reads < 100; reads++) {
      const [lines, runsMigrations] = snapshot.read(part, at, (get, runs) => [get(), runs] as const)!;
      assert.equal(runsMigrations, migrates && lines !== '');
      if (lines === '') return all.filter((each) => each.startsWith('r'));
      all.push(...lines.split('\n'));
    }
    return assert.fail('the part does not end');
  }

  /** A store that has moved the first rows of both tables from its log into pages. */
  function paged(): PagedStore {
    const store = new PagedStore();
    const padding = 'p'.repeat(1000);
    store.apply([line('ra/0', { n: 0 }), line('rb/0', { n: 0 })]);
    for (let n = 0; n < 300; n++) store.apply([line(`rc/${n % 10}`, { n, padding })]);
    return store;
  }

  it('migrates only the old rows of the tables that ask for it, and keeps a row on which that fails', () => {
    const store = new PagedStore();
    const unchanged = [
      line('ra/0', { n: 0 }),
      line('rb/current', { n: 0 }, 1),
      line('rb/later', { n: 0 }, 2),
      line('rb/failing', { n: -1 }),
      'rb/deleted',
    ];
    store.apply([...unchanged, line('rb/old', { n: 0 })]);
    assert.deepEqual(
      readAll(snapshotOf(store), 'log', 0, true).sort(),
      [...unchanged, line('rb/old', { n: 1 }, 1)].sort(),
    );
  });

  it('is finished when the pages of all its tables have been read, and not before', () => {
    const snapshot = snapshotOf(paged());
    readAll(snapshot, 'log', 0, true);
    assert.ok(readAll(snapshot, 'pages', 1, true).includes(line('rb/0', { n: 1 }, 1)));
    assert.equal(snapshot.isFinished, false);
    assert.ok(snapshot.read('pages', 0, (lines) => lines())!.includes(line('ra/0', { n: 0 })));
    assert.equal(snapshot.isFinished, false);
    readAll(snapshot, 'pages', 0, false);
    assert.equal(snapshot.isFinished, true);
  });

  it('runs no migration for the pages of another table', () => {
    assert.ok(readAll(snapshotOf(paged()), 'pages', 0, false).includes(line('ra/0', { n: 0 })));
  });

  it('repeats the lines of a read that the time limit has terminated, and of no other', () => {
    const store = new PagedStore();
    store.apply([line('rb/0', { n: 0 })]);
    const snapshot = snapshotOf(store);
    snapshot.read('log', 0, () => undefined);
    assert.deepEqual(readAll(snapshot, 'log', 0, true), [line('rb/0', { n: 1 }, 1)]);
  });
});
