import assert from 'node:assert/strict';
import { table, type ReadonlyEngineTable, type TableType } from '@coterie/sdk/define';
import * as v from 'valibot';
import { rowPrefix } from '../dist/definition/catalog.js';
import { NO_SCHEMA } from '../dist/definition/scans.js';
import { schemasOf } from '../dist/definition/table-schema.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { encodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';

type Row = Record<string, unknown>;
interface Options {
  readonly rows?: TableType<unknown, unknown>;
  /** The shape in which the row is stored. */
  readonly shape?: number;
  readonly args?: readonly unknown[];
  readonly caller?: string;
  readonly isUnproven?: boolean;
}

/** Returns the function that reads a table's one row, always in the same transaction. */
function readerOf(row: unknown, { rows = table(), shape = 0, args = [], caller, isUnproven }: Options = {}) {
  const schema = schemasOf({ rows }, assert.ok)[0]!;
  const store = new PagedStore();
  store.apply([`${rowPrefix('rows')}${encodeKey('a')}\t${encodeRow(row, shape)}`]);
  const own = { name: 'rows', shape: schema.shape, oldestShape: 0, indexes: [] };
  const tables = [isUnproven ? { ...own, history: [NO_SCHEMA] } : own];
  const transaction = new Transaction(store, { tables, nextIndexId: 0, dropped: [] }, 0, caller);
  transaction.args = args;
  const view = new TableView(schema, () => transaction) as unknown as ReadonlyEngineTable<Row>;
  return (fields: unknown): Row => [...view.values({ fields: fields as string[] })][0]!;
}

const tableOf = (schema: object): TableType<unknown, unknown> => table(schema as { type: unknown });

describe('The list of fields of a range', () => {
  const ROW = { a: 1, b: 2 };

  it('is refused in a command, which would save the partial row', () => {
    const read = readerOf(ROW, { caller: '' });
    assert.throws(() => read(['a']), /a command cannot read rows with "fields"/);
    for (const none of [undefined, null]) assert.deepEqual(read(none), ROW);
  });

  it('has one or more names, and nothing else', () => {
    for (const fields of ['a', [], ['a', 1], ['a', '__proto__'], Array(1)])
      assert.throws(() => readerOf(ROW)(fields), /must be an array of one or more names/);
    assert.deepEqual(readerOf(ROW)(['b', 'b', 'c']), { b: 2 });
  });

  it('is refused if it is the property "fields" anywhere in the arguments, but not if it is a copy', () => {
    const fields = ['a'];
    const range = { fields };
    const cyclic: Row = { range };
    cyclic['self'] = cyclic;
    for (const argument of [range, [[range]], new Set([range]), new Map([[1, range]]), cyclic]) {
      const read = readerOf(ROW, { args: [null, 'text', Buffer.of(1), argument] });
      assert.deepEqual(read([...fields]), { a: 1 });
      assert.throws(() => read(fields), /comes from the arguments of the query/);
    }
    assert.deepEqual(readerOf(ROW, { args: [fields, { columns: fields }] })(fields), { a: 1 });
  });

  it('may name a field with a dot, but not a path into a field', () => {
    const read = readerOf({ a: { b: 1 }, 'c.d': 2 });
    assert.deepEqual(read(['a', 'c.d', 'x.y', 'x']), { a: { b: 1 }, 'c.d': 2 });
    for (const fields of [['a.b'], ['a', 'a.b']])
      assert.throws(() => read(fields), /"a.b", which is not a field of rows: name a whole field/);
  });

  it('may not name a field that the schema rules out', () => {
    for (const schema of [
      { properties: { a: {} } },
      { properties: { a: {} }, additionalProperties: false },
      v.object({ a: v.number() }),
      v.strictObject({ a: v.number() }),
    ]) {
      const read = readerOf(ROW, { rows: tableOf(schema) });
      assert.deepEqual(read(['a']), { a: 1 });
      for (const name of ['b', 'toString'])
        assert.throws(() => read(['a', name]), /which is not a field of rows$/);
    }
  });

  it('may name any field if the schema may admit further ones', () => {
    const more = { properties: { b: {} } };
    const rules = [
      { additionalProperties: true },
      { patternProperties: { '^b': {} } },
      { unevaluatedProperties: true },
      { $ref: '#/$defs/more', $defs: { more } },
      ...['allOf', 'anyOf', 'oneOf'].map((keyword) => ({ [keyword]: [more] })),
      ...['dependentSchemas', 'dependencies'].map((keyword) => ({ [keyword]: { a: more } })),
    ];
    for (const schema of [
      ...rules.map((rule) => ({ properties: { a: {} }, ...rule })),
      { type: 'object' },
      v.looseObject({ a: v.number() }),
    ])
      assert.deepEqual(readerOf(ROW, { rows: tableOf(schema) })(['b']), { b: 2 });
  });
});

describe('A partial row', () => {
  it('has its fields in the order of the list, with the defaults of these fields and no others', () => {
    const rows = tableOf({ properties: { a: { default: 5 }, b: {}, c: { default: 6 } } });
    const read = readerOf({ b: 2 }, { rows });
    assert.deepEqual(Object.entries(read(['a', 'b'])), Object.entries({ a: 5, b: 2 }));
    assert.deepEqual(read(['b']), { b: 2 });
  });

  it('is picked after the migrations, from a row of any shape', () => {
    const rename = { up: ({ old, ...row }: Row) => ({ ...row, a: old }), down: (row: Row) => row };
    const rows = table({ migrations: [{ up: (row: Row) => row, down: (row: Row) => row }, rename] });
    for (const shape of [0, 1])
      assert.deepEqual(readerOf({ old: 1, b: 2 }, { rows, shape })(['a', 'old']), { a: 1 });
    assert.deepEqual(readerOf({ a: 1, b: 2 }, { rows, shape: 2 })(['a', 'old']), { a: 1 });
  });

  it('has the fields whose names need escaping, in a row with or without a Date', () => {
    for (const name of ['"', 'a<', '<a', '\n', '\ud800'])
      for (const other of [1, new Date(5), new Set()])
        assert.deepEqual(readerOf({ other, [name]: 1, b: 2 })([name, 'b']), { [name]: 1, b: 2 });
  });

  it('is refused while the schema is unproven, if another field does not fit', () => {
    const rows = tableOf({ properties: { a: {}, b: { type: 'number' } } });
    const row = { a: 1, b: 'x' };
    assert.deepEqual(readerOf(row, { rows })(['a']), { a: 1 });
    assert.throws(() => readerOf(row, { rows, isUnproven: true })(['a']), /does not fit/);
  });

  it('cannot be picked from a row that is not an object', () => {
    for (const row of [5, null, [{ a: 1 }], new Map([['a', 1]])])
      assert.throws(() => readerOf(row)(['a']), /the row "a" of rows is not an object/);
  });
});
