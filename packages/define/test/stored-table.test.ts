import assert from 'node:assert/strict';
import { table, type TableType } from '@coterie/sdk/define';
import { duplicatesPrefix, indexPrefix, type CatalogTable } from '../dist/definition/catalog.js';
import { isStored, schemasOf } from '../dist/definition/table-schema.js';
import { pendingPrefix, presenceKey } from '../dist/handlers/derived-entries.js';
import { OpenTable } from '../dist/handlers/open-table.js';
import { ReadSet, isCovered } from '../dist/handlers/read-set.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { MAX_INLINE_BYTES, MAX_INLINE_ROWS } from '../dist/handlers/stored-table.js';
import { decodeKey, encodeKey, encodePart, skipParts } from '../dist/storage/keys.js';
import { pairsWith, prefixEnd, type Keyspace } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { WriteSet } from '../dist/storage/write-set.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
type Type = TableType<unknown, unknown>;
const [A, B, C] = ['a', 'b', 'c'].map(encodeKey) as [string, string, string];
const DUPLICATE = /^Error: the rows "a" and "b" of rows have the same v, which must be unique$/;
const RENAMING = { up: ({ old }: Any) => ({ v: old.value }), down: ({ v }: Any) => ({ old: { value: v } }) };
const renamed = () => table({ migrations: [RENAMING] });
const old = (value: unknown): object => ({ old: { value } });

let store: PagedStore;

/** Opens a table whose stored rows have the first shape, and whose indexes are complete unless `index` says otherwise. */
function open(type: Type, index = {}, more: Partial<CatalogTable> = {}, base: Keyspace = store): OpenTable {
  const [schema] = schemasOf({ rows: type }, assert.ok);
  const all = schema!.indexes.map((each, id) => ({ ...each, id, auxiliaryId: 100 + id, ...index }));
  const indexes = all.filter((each) => isStored(each, 0));
  const derived = all.filter((each) => !isStored(each, 0));
  const catalog = { name: 'rows', shape: 0, oldestShape: 0, indexes, derived, ...more };
  return new OpenTable(schema!, catalog, new WriteSet(base), false);
}

function commit(rows: OpenTable, values: Readonly<Record<string, unknown>> = {}): OpenTable {
  for (const [key, value] of Object.entries(values)) rows.set(encodeKey(key), value);
  rows.close();
  store.apply(rows.writes.lines());
  return rows;
}

/** Opens the table as code that cannot compute the derived indexes of `type`. */
const withOlderCode = (type: Type): OpenTable => open(table(), {}, { derived: [...open(type).derived] });
const keysWith = (rows: OpenTable, prefix: string): string[] =>
  Array.from(pairsWith(rows.writes, prefix), ([key]) => key.slice(prefix.length));
/** The keys of the rows in an index on one field, in its order. */
const listed = (rows: OpenTable, id = 0): string =>
  keysWith(rows, indexPrefix(id))
    .map((entry) => decodeKey(entry.slice(skipParts(entry, 0, 1))))
    .join('');
const numbered = (count: number, row: (at: number) => unknown): Record<string, unknown> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, row(at)]));

describe('A stored index', () => {
  const unique = (): Type => table().unique('v');
  beforeEach(() => (store = new PagedStore()));

  it('follows each added, changed and deleted row, and so does the size of the table', () => {
    assert.equal(listed(commit(open(unique()), { a: { v: 2 }, b: { v: 1 }, c: {} })), 'ba');
    const rows = open(unique());
    rows.set(B, { v: 3 });
    assert.deepEqual([listed(rows), rows.size], ['ab', 3]);
    assert.deepEqual([rows.delete(A), rows.delete(A), listed(rows), rows.size], [true, false, 'b', 2]);
    assert.deepEqual([commit(rows).size, open(unique()).size], [2, 2]);
  });

  it('is not written, and neither is the size, if only another field changes', () => {
    commit(open(unique()), { a: { v: 1 } });
    assert.equal(commit(open(unique()), { a: { v: 1 } }).writes.lines().length, 0);
    assert.equal(commit(open(unique()), { a: { v: 1, other: 1 } }).writes.lines().length, 1);
  });

  it('is not read for a deletion once it is complete, but is while it is being built', () => {
    const type = (): Type => table().index('v');
    const { growth } = commit(open(type()), { a: { v: 1 } }).writes;
    const read = new ReadSet(store);
    const complete = open(type(), {}, {}, read);
    complete.delete(A);
    assert.deepEqual([read.intervals.length, complete.writes.growth], [1, -growth]);

    commit(open(table()), { b: { v: 2 } });
    const building = open(type(), { backfill: { cursor: '' } });
    building.delete(B);
    assert.deepEqual(building.writes.lines(), [building.prefix + B]);
  });

  it('refuses a duplicate only if it is unique, and only if the duplicate remains at the end', () => {
    const both = { a: { v: 1, w: 1 }, b: { v: 1, w: 1 } };
    assert.throws(() => commit(open(unique()), both), DUPLICATE);
    assert.throws(() => commit(open(table().unique('v', 'w')), both), { table: 'rows', unique: ['v', 'w'] });
    const rows = open(unique());
    rows.set(A, { v: 2 });
    rows.set(B, { v: 2 });
    assert.equal(commit(rows, { a: { v: 3 } }).incompleteIndex, undefined);
    assert.throws(() => commit(open(unique()), { b: { v: 3 } }), DUPLICATE);
    commit(open(table().index('v')), both);
  });

  it('makes a new value wait while it is unique and being built, but not while the build is stuck', () => {
    const waits = (type: Type, backfill: object, v: number): boolean =>
      commit(open(type, { backfill }), { a: { v } }).incompleteIndex !== undefined;
    assert.equal(waits(unique(), { cursor: '' }, 1), true);
    assert.equal(waits(unique(), { cursor: '' }, 1), false);
    assert.equal(waits(table().index('v'), { cursor: '' }, 2), false);
    assert.equal(waits(unique(), { cursor: '', error: 'stuck' }, 3), false);
    assert.throws(() => commit(open(unique(), { backfill: { error: 'stuck' } }), { b: { v: 3 } }), DUPLICATE);
  });

  it('is built over older duplicates, which stay marked until a command removes them', () => {
    commit(open(table()), { a: { v: 1 }, b: { v: 1 }, c: {} });
    const rows = open(unique());
    for (const key of [A, B, C]) rows.build(rows.catalog.indexes[0]!, key, rows.stored(key)!);
    assert.deepEqual([listed(commit(rows)), keysWith(rows, duplicatesPrefix(0))], ['ab', [encodePart(1)]]);
    commit(open(unique()), { a: { v: 1, other: 1 } });
    assert.deepEqual(keysWith(commit(open(unique()), { b: {} }), duplicatesPrefix(0)), []);
  });

  it('is not built over a row that a later null would hide, unless only other code declares it', () => {
    const rows = open(table().index('w').index('v', 'w'));
    const [first, second] = rows.catalog.indexes;
    const stored = encodeRow({ v: 1 }, 0);
    rows.build(first!, A, stored);
    assert.throws(() => rows.build(second!, A, stored), /w is null or missing/);
    open(table()).build(second!, A, stored);
  });

  it('lets a command repair an older row whose field cannot be a key, but refuses a new one', () => {
    commit(open(table()), { a: { v: {} } });
    const rows = open(unique());
    assert.throws(() => rows.set(B, { v: {} }), /the indexed field v/);
    assert.deepEqual(rows.writes.lines(), []);
    (rows.get(A) as Any).v = 1;
    assert.equal(listed(commit(rows)), 'a');
  });

  it('of the stored shape is maintained by code with a later shape', () => {
    const type = (): Type => table().index('old');
    const later = (): OpenTable =>
      open(
        table({ migrations: [{ up: ({ old }: Any) => ({ v: old }), down: ({ v }: Any) => ({ old: v }) }] }),
        {},
        { indexes: open(type()).catalog.indexes },
      );
    commit(later(), { a: { v: 1 }, b: { v: 2 } });
    const rows = later();
    (rows.get(A) as Any).v = 3;
    assert.deepEqual([listed(commit(rows)), open(type()).get(A)], ['ba', { old: 3 }]);
  });
});

describe('A derived index', () => {
  const unique = (): Type => renamed().unique('v');
  beforeEach(() => (store = new PagedStore()));

  function caughtUp(): [isBehind: boolean, failure: string | undefined] {
    const rows = open(unique());
    const { isBehind, failure } = rows.catchUp(rows.derived[0]!);
    return [isBehind, failure];
  }

  it('is maintained through the migration, and refuses a duplicate', () => {
    const rows = commit(open(unique()), { a: { v: 2 }, c: { v: 1 } });
    assert.deepEqual([listed(rows), rows.incompleteIndex], ['ca', undefined]);
    assert.throws(() => commit(open(unique()), { b: { v: 2 } }), DUPLICATE);
  });

  it('is told apart from the other indexes of its table', () => {
    const type = (): Type => table().index('v').index('in.w').unique('in.x');
    const rows = commit(open(type()), { a: { v: 1, in: { w: 2, x: 1 } }, b: { v: 2, in: { w: 1 } } });
    assert.deepEqual([listed(rows, 0), listed(rows, 1), listed(rows, 2)], ['ab', 'ba', 'a']);
    const other = open(table().index('v').index('in.w'), {}, { derived: [...rows.derived] });
    assert.deepEqual(other.derived, [rows.derived[0]]);
  });

  it('has the rows of other code as pending, except deleted ones, and derives them before it is checked', () => {
    commit(open(unique()), { c: { v: 3 } });
    const older = withOlderCode(unique());
    older.delete(C);
    commit(older, { a: old(1) });
    assert.deepEqual([listed(older), keysWith(older, pendingPrefix(older.catalog.derived![0]!))], ['', [A]]);
    assert.throws(() => commit(open(unique()), { b: { v: 1 } }), DUPLICATE);
  });

  it('accepts a change to another field of an older duplicate, which is marked', () => {
    commit(withOlderCode(unique()), { a: old(1), b: old(1) });
    const rows = open(unique());
    rows.catchUp(rows.derived[0]!);
    assert.deepEqual(keysWith(commit(rows), duplicatesPrefix(0)), [encodePart(1)]);
    const other = open(unique());
    other.write(A, other.stored(A), encodeRow({ ...old(1), other: 1 }, 0));
    assert.equal(listed(commit(other)), 'ab');
  });

  it('names the first pending row whose migration fails', () => {
    commit(withOlderCode(unique()), { a: old(1), b: {}, c: {} });
    assert.match(caughtUp().join(), /^false,.*"b".* migration 1/);
  });

  it('is behind with too many pending rows, and then makes a new value wait instead of judging it', () => {
    commit(open(unique()), { z: { v: 'taken' } });
    commit(withOlderCode(unique()), { ...numbered(MAX_INLINE_ROWS - 1, old), z: old('other') });
    assert.deepEqual(caughtUp(), [false, undefined]);
    commit(withOlderCode(unique()), { a: old('a') });
    const rows = open(unique());
    rows.set(B, { v: 'taken' });
    rows.checkClaims();
    assert.equal(rows.incompleteIndex, rows.derived[0]);
    assert.equal(rows.catchUp(rows.derived[0]!).isBehind, true);
  });

  it('does not delay the check of a stored unique index by being behind', () => {
    const type = (): Type => table().unique('v').index('in.w');
    commit(open(type()), { a: { v: 1 } });
    const rows = open(type());
    rows.catchUp(rows.derived[0]!).isBehind = true;
    assert.throws(() => commit(rows, { b: { v: 1 } }), DUPLICATE);
  });

  it('is behind if the entries of its pending rows are too large', () => {
    const count = Math.ceil(MAX_INLINE_BYTES / 2000) + 1;
    commit(
      withOlderCode(unique()),
      numbered(count, (at) => old(`${at}`.padEnd(1000))),
    );
    assert.deepEqual(caughtUp(), [true, undefined]);
  });

  it('makes a live query depend on its presence', () => {
    const reads = new ReadSet(store);
    const rows = open(unique(), {}, {}, reads);
    rows.catchUp(rows.derived[0]!);
    assert.ok(isCovered(reads.intervals, presenceKey(rows.derived[0]!)));
  });

  it('refuses a row that a later null would hide only while it is being built', () => {
    commit(open(table()), { a: old(1) });
    const rows = open(renamed().index('v', 'w'));
    assert.equal(rows.derive(rows.derived[0]!, A), undefined);
    assert.throws(() => rows.derive(rows.derived[0]!, A, true), /w is null or missing/);
  });

  it('is checked by a migration only if that migration changes its fields', () => {
    commit(open(table()), { a: old(1), b: old(1) });
    const migrate = (oldestShape: number, shape: number): void => {
      const rows = open(unique(), {}, { oldestShape });
      for (const key of [A, B]) rows.claimDerived(key, shape);
      rows.checkClaims();
    };
    assert.throws(() => migrate(0, 1), DUPLICATE);
    migrate(0, 0);
    migrate(1, 1);
  });
});

describe('An open table', () => {
  beforeEach(() => (store = new PagedStore()));

  it('is cleared in place up to a limit of rows and bytes, and beyond it only appears empty', () => {
    const cleared = (values: Record<string, unknown>): boolean => {
      store = new PagedStore();
      commit(open(table()), values);
      const rows = open(table());
      const cursor = rows.cursor(rows.prefix, prefixEnd(rows.prefix), false);
      rows.get(encodeKey('k0'));
      rows.clear();
      assert.deepEqual([rows.size, rows.get(encodeKey('k0')), cursor.next()], [0, undefined, undefined]);
      return rows.isCleared;
    };
    assert.equal(cleared(numbered(MAX_INLINE_ROWS, Number)), false);
    assert.equal(cleared(numbered(MAX_INLINE_ROWS + 1, Number)), true);
    assert.equal(
      cleared(Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`${at}`.padEnd(1000), 1]))),
      true,
    );
  });

  it('gives a query a new copy of a row for each read, and saves no change to it', () => {
    const { schema, catalog } = commit(open(table()), { a: { v: 1 } });
    const rows = new OpenTable(schema, catalog, new WriteSet(store), true);
    (rows.get(A) as Any).v = 2;
    assert.deepEqual([rows.get(A), rows.get(B), commit(rows).writes.lines()], [{ v: 1 }, undefined, []]);
  });

  it('gives a command the same object for each read of a stored row, and any primitive row', () => {
    commit(open(table()), { a: { v: 1 } });
    const rows = open(table());
    rows.set(B, 'text');
    assert.equal(rows.get(A), rows.get(A));
    assert.equal(rows.get(B), 'text');
  });

  it('shows an index the changes in place of each held row, also of a later one, but not of a deleted one', () => {
    const rows = open(table().index('v'));
    const refreshed = (): string => (
      rows.refresh(rows.catalog.indexes[0]!, rows.schema.indexes[0]!),
      listed(rows)
    );
    const [a, b] = [{ v: 1 }, { v: 2 }];
    rows.set(A, a);
    assert.equal(refreshed(), 'a');
    rows.set(B, b);
    b.v = 0;
    assert.equal(refreshed(), 'ba');
    b.v = 2;
    rows.get(B);
    b.v = 0;
    assert.equal(refreshed(), 'ba');
    rows.delete(A);
    a.v = 5;
    assert.equal(refreshed(), 'b');
  });

  it('checks a replaced row at once, and keeps the reason', () => {
    const rows = open(table({ type: 'object', properties: { v: { type: 'number' } } }));
    rows.replace(A, undefined, { v: 1 });
    assert.deepEqual(rows.get(A), { v: 1 });
    assert.throws(
      () => rows.replace(B, undefined, { v: 'text' }),
      (error: Error) => error.message.startsWith('the row "b" of rows is invalid') && 'cause' in error,
    );
  });
});
