import assert from 'node:assert/strict';
import { indexPrefix, type Backfill, type Catalog, type CatalogTable } from '../dist/definition/catalog.js';
import { isStored, schemasOf, type TableSchema } from '../dist/definition/table-schema.js';
import { table } from '../dist/definition/table.js';
import { pendingPrefix } from '../dist/handlers/derived-entries.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { advance, tasksOf } from '../dist/ring/tables/backfills.js';
import { POSTPONED } from '../dist/ring/tables/batch.js';
import { advanceCheck } from '../dist/ring/tables/migration-check.js';
import { encodeKey, encodePart } from '../dist/storage/keys.js';
import { pairsWith } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { WriteSet } from '../dist/storage/write-set.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
const migrating = (up: (row: Any) => unknown): Any => ({ migrations: [{ up, down: Object }] });
const RENAMING = migrating(({ old }) => ({ v: old }));

let store: PagedStore;
let schemas: TableSchema[];
let rows: CatalogTable;
let batch: { catalog: Catalog; errors: unknown[][]; hasTime: boolean };

/** Stores the rows in the first shape, under their positions. All indexes begin with `index`. */
function prepare(type: Any, values: readonly unknown[], index = {}, more: Partial<CatalogTable> = {}): void {
  store = new PagedStore();
  values.forEach((row, key) => put(key, row));
  schemas = schemasOf({ rows: type }, assert.ok);
  const all = schemas[0]!.indexes.map((each, id) => ({ ...each, id, auxiliaryId: 100 + id, ...index }));
  const [indexes, derived] = [true, false].map((stored) =>
    all.filter((each) => isStored(each, 0) === stored),
  );
  rows = { name: 'rows', shape: 0, oldestShape: 0, indexes: indexes!, derived: derived!, ...more };
  const catalog = { tables: [rows], nextIndexId: all.length, dropped: [] };
  const transact = (_: string, __: string, work: (transaction: object) => string): unknown => {
    const writes = new WriteSet(store);
    try {
      return [work({ writes }), store.apply(writes.lines())][0];
    } catch (error) {
      return { error };
    }
  };
  const alter = (change: (catalog: Catalog) => void): void => change(catalog);
  const pairs = (prefix: string, key = ''): Iterable<unknown> => store.scan(prefix, prefix + key);
  batch = Object.assign(
    { catalog, errors: [], hasTime: true },
    { writes: store, now: 1000, transact, alter, pairs },
  );
}

const put = (key: number, row: unknown): void =>
  void store.apply([`rrows/${encodeKey(key)}\t${encodeRow(row, 0)}`]);
const entries = (id = 0): number => [...pairsWith(store, indexPrefix(id))].length;

describe('A pass over the rows of a table', () => {
  const NEW = { backfill: { cursor: '' } };
  const many = (): object[] => Array.from({ length: 150 }, (_, v) => ({ v }));

  /** Runs slices until the pass has ended or failed, and returns what remains of it. */
  function finish(): Backfill | undefined {
    for (let slices = 0; slices < 50; slices++) {
      const [task] = tasksOf(batch.catalog, schemas);
      if (task !== undefined) advance(batch as never, task);
      const backfill = tasksOf(batch.catalog, schemas)[0]?.backfill;
      if (backfill === undefined || backfill.error !== undefined) return backfill;
    }
    return assert.fail('the pass does not end');
  }

  it('enters all other rows into a unique index that is stuck, so that it refuses duplicates', () => {
    prepare(table().unique('v'), [{ v: {} }, ...many(), { v: {} }], NEW);
    for (const _ of [1, 2]) {
      const { error, ...rest } = finish()!;
      assert.match(error!, /^row 0: the indexed field v/);
      assert.deepEqual([rest, entries()], [{ cursor: '', retryAt: 6000, isEnforced: true }, 150]);
      assert.equal(batch.errors.length, 1);
    }
    assert.deepEqual(
      batch.errors.map(([title, , isAnswered]) => [title, isAnswered]),
      [['the index of rows on v', false]],
    );
    put(0, {});
    advance(batch as never, tasksOf(batch.catalog, schemas)[0]!);
    assert.equal(rows.indexes[0]!.backfill?.isEnforced, true);
    put(151, {});
    assert.equal(finish(), undefined);
  });

  it('stops at the first faulty row of an ordinary index, and shortens a long error', () => {
    prepare(table().index('v'), [{ v: {} }, ...many()], NEW);
    assert.deepEqual([Object.keys(finish()!), entries()], [['cursor', 'error', 'retryAt'], 0]);
    prepare(table(migrating(() => assert.fail('a'.repeat(600)))), [{}], {}, { shape: 1, ...NEW });
    assert.deepEqual([finish()!.error!.length, rows.oldestShape], [500, 0]);
  });

  it('ends a slice after the row that uses up the time of the batch, and not before', () => {
    prepare(table().index('v'), many(), NEW);
    const entriesAfterSlice = (hasTime: boolean): number => {
      advance(Object.assign(batch, { hasTime }) as never, tasksOf(batch.catalog, schemas)[0]!);
      return entries();
    };
    assert.equal(entriesAfterSlice(false), 1);
    assert.ok(entriesAfterSlice(true) > 20);
  });

  /** Runs one slice, and returns the number of rows that the pass has counted so far. */
  function rowsAfterSlice(isLarge = false): number | undefined {
    advance(Object.assign(batch, { isLarge }) as never, tasksOf(batch.catalog, schemas)[0]!);
    return rows.indexes[0]!.backfill!.rows;
  }

  it('ends a slice after 100 rows, 64 KiB that it has read, or the bytes that its batch can take', () => {
    const sliceOf = (row: object, isLarge?: boolean): number | undefined => {
      prepare(table().index('v'), Array(150).fill(row), NEW);
      return rowsAfterSlice(isLarge);
    };
    const padding = 'p'.repeat(1024 - encodeRow({ padding: '' }, 0).length);
    assert.deepEqual([sliceOf({}), sliceOf({ padding })], [100, 64]);
    const v = 'v'.repeat(500);
    assert.deepEqual([sliceOf({ v }), sliceOf({ v }, true)], [4, 32]);
  });

  it('counts its rows across slices, unless it was stored without a count', () => {
    prepare(table().unique('v'), Array(350).fill({}), NEW);
    assert.deepEqual([rowsAfterSlice(), rowsAfterSlice()], [100, 200]);
    delete rows.indexes[0]!.backfill!.rows;
    assert.equal(rowsAfterSlice(), undefined);
  });

  it('keeps its place, and reports no error, if a slice has to wait for a smaller batch', () => {
    prepare(table().index('v'), many(), NEW);
    Object.assign(batch, { transact: () => POSTPONED });
    rowsAfterSlice();
    assert.deepEqual([rows.indexes[0]!.backfill, batch.errors], [{ cursor: '' }, []]);
  });

  it('moves the index entry of a row that "up" changes in place', () => {
    const up = (row: Any): unknown => Object.assign(row, { v: 2 });
    prepare(table().index('v'), [{ v: 1 }], NEW);
    finish();
    schemas = schemasOf({ rows: table(migrating(up)) }, assert.ok);
    Object.assign(rows, { shape: 1, backfill: { cursor: '' } });
    assert.equal(finish(), undefined);
    assert.deepEqual(
      [...pairsWith(store, indexPrefix(0))],
      [[indexPrefix(0) + encodePart(2) + encodeKey(0), '']],
    );
  });

  it('builds each index by itself, and ends no migration with it', () => {
    prepare(table().unique('v').index('a.b').index('a.c'), [...many(), { a: { c: 1 } }], NEW, { shape: 1 });
    assert.deepEqual([finish(), [0, 1, 2].map(entries), rows.oldestShape], [undefined, [0, 1, 150], 0]);
  });

  it('refuses a row that a later null would hide in a build, but not among the pending rows', () => {
    const type = table().index('a.b', 'c');
    const values = [{ a: { b: 1 } }, ...many().map((_, c) => ({ a: { b: 1 }, c }))];
    prepare(type, values, NEW);
    assert.match(finish()!.error!, /c is null or missing/);
    prepare(type, values, { hasPending: true });
    for (let key = 0; key < 120; key++)
      store.apply([`${pendingPrefix(rows.derived![0]!)}${encodeKey(key)}\t`]);
    assert.deepEqual([finish(), entries()], [undefined, 119]);
  });

  it('migrates each old row once, to the shape of the catalog, and refuses a duplicate', () => {
    const twice = { migrations: [...RENAMING.migrations, ...migrating(({ v }) => ({ w: v })).migrations] };
    for (const options of [RENAMING, twice]) {
      prepare(table(options), [{ old: 1 }], {}, { shape: 1, ...NEW });
      assert.deepEqual(
        [finish(), store.get(`rrows/${encodeKey(0)}`), rows.oldestShape],
        [undefined, '1j{"v":1}', 1],
      );
    }
    prepare(table(RENAMING).unique('v'), [{ old: 1 }, { old: 1 }], {}, { shape: 1, ...NEW });
    assert.match(finish()!.error!, /the rows 0 and 1 of rows have the same v/);
  });

  it('leaves a row alone that already has the shape of the catalog', () => {
    prepare(table(RENAMING), [], {}, { shape: 1, ...NEW });
    // A migration would write this text without its space.
    store.apply([`rrows/${encodeKey(0)}\t1j{"v": 1}`]);
    assert.deepEqual([finish(), store.get(`rrows/${encodeKey(0)}`)], [undefined, '1j{"v": 1}']);
  });
});

describe('The check before a migration', () => {
  function faultsOf(type: Any, ...values: unknown[]): string {
    prepare(type, values);
    const check = {
      ring: '',
      shapes: [['rows', 1] as const],
      began: 0,
      checkedTables: 0,
      cursor: '',
      growthBytes: 0,
      faults: [],
    };
    batch.catalog.check = check;
    advanceCheck(batch as never, schemas);
    return batch.catalog.check.faults.join('; ');
  }

  it('accepts valid rows, and sums their growth', () => {
    assert.equal(faultsOf(table(RENAMING).unique('v'), { old: 1 }, { old: 2 }), '');
    assert.equal(batch.catalog.check!.growthBytes, -2);
  });

  it('runs "up" twice for every row', () => {
    let calls = 0;
    assert.match(
      faultsOf(table(migrating((row) => row * ++calls)), 0, 1),
      /^rows: row 1: .* different results/,
    );
  });

  it('finds each row that would violate the schema or an index', () => {
    const schema = { '~standard': { validate: () => ({ issues: [{ message: 'no' }] }) } };
    assert.match(faultsOf(table(schema as never, RENAMING), {}, {}), /^rows: row 0: .*no; rows: row 1: /);
    assert.match(faultsOf(table(RENAMING).unique('v'), { old: 1 }, { old: 1 }), /have the same v/);
    assert.match(faultsOf(table(RENAMING).index('v', 'w'), { old: 1 }), /w is null or missing/);
  });

  it('tolerates a row that a later null hides from an index which the migration keeps', () => {
    const migrations = [{ up: Object, down: Object, keeps: ['v', 'w'] }];
    assert.equal(faultsOf(table({ migrations }).index('v', 'w'), { v: 1 }), '');
  });
});
