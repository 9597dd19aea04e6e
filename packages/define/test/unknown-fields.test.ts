import assert from 'node:assert/strict';
import { table, type EngineTable } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { z as z3 } from 'zod/v3';
import { schemasOf } from '../dist/definition/table-schema.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;

const objectOf = (properties: object): object => ({ type: 'object', properties });
const strictOf = (properties: object): object => ({ ...objectOf(properties), additionalProperties: false });

/** Runs a command that reads a row, which was stored without a schema, and writes into a second table. */
function transfer(
  source: object | undefined,
  stored: unknown,
  target: object,
  convert: (row: Any) => unknown,
) {
  const store = new PagedStore();
  database<unknown>(store, table())((rows) => rows.set('a', stored));
  const types = { rows: source ? table(source as Any) : table(), others: table(target as Any) };
  const transaction = new Transaction(store, { tables: [], nextIndexId: 0, dropped: [] }, 0, '');
  const [rows, others] = schemasOf(types, assert.ok).map(
    (schema) => new TableView(schema, () => transaction) as unknown as EngineTable<unknown>,
  );
  transaction.run(() => others!.set('b', convert(rows!.get('a'))));
}

describe('A field that the schema of its row does not know', () => {
  const Empty = objectOf({});

  it('may be written elsewhere only if its source has a schema', () => {
    transfer(Empty, { fax: 1 }, Empty, (row) => row);
    assert.throws(() => transfer(undefined, { fax: 1 }, Empty, (row) => row), /\/fax is unknown/);
  });

  it('may be written elsewhere together with further such fields, but excuses no other', () => {
    const stored = { fax: 1, telex: 2 };
    transfer(Empty, stored, Empty, (row) => row);
    assert.throws(() => transfer(Empty, stored, Empty, (row) => ({ ...row, pin: 3 })), /\/pin is unknown/);
  });

  it('may move to any position of its array, but not below a name that merely contains digits', () => {
    const List = objectOf({ list: { type: 'array', items: Empty } });
    const padded = ({ list }: Any) => ({ list: [...Array.from({ length: 10 }, () => ({})), ...list] });
    transfer(List, { list: [{ fax: 1 }] }, List, padded);
    for (const [from, to] of [
      ['a1', 'a2'],
      ['1a', '2a'],
    ] as const) {
      const Pair = objectOf({ [from]: Empty, [to]: Empty });
      const move = (name: string) =>
        transfer(Pair, { [from]: { fax: 1 } }, Pair, (row) => ({ [name]: row[from] }));
      move(from);
      assert.throws(() => move(to), /fax is unknown/);
    }
  });

  it('excuses no other name if its own is a number or contains a slash', () => {
    transfer(Empty, { 1: 'x' }, Empty, (row) => row);
    assert.throws(() => transfer(Empty, { 1: 'x' }, Empty, () => ({ 2: 'x' })), /\/2 is unknown/);
    const Nested = objectOf({ a: Empty });
    for (const other of [{ a: { b: 1 } }, { 'a~1b': 1 }])
      assert.throws(() => transfer(Nested, { 'a/b': 1 }, Nested, () => other), /is unknown/);
  });
});

describe('A strict part of a schema', () => {
  /** Changes a row that was stored without a schema, and returns what is stored then. */
  function changed(schema: object, stored: object, change: (row: Any) => unknown = () => 0): unknown {
    const store = new PagedStore();
    const plain = database<Any>(store, table());
    plain((rows) => rows.set('a', stored));
    database<Any>(
      store,
      table(schema as Any),
    )((rows) => (rows.set('a', rows.get('a')), change(rows.get('a'))));
    return plain((rows) => rows.get('a'));
  }
  const Strict = strictOf({ n: { type: 'number' } });

  it('keeps the unknown fields of a stored row and refuses new ones, also if it is the only strict part', () => {
    const places: [object, (part: object) => object, (row: Any) => Any][] = [
      [Strict, (part) => part, (row) => row],
      [objectOf({ other: {}, part: Strict }), (part) => ({ part }), (row) => row.part],
      [{ type: 'array', items: Strict }, (part) => [part], (row) => row[0]],
      [objectOf({ part: { anyOf: [Strict, { type: 'null' }] } }), (part) => ({ part }), (row) => row.part],
    ];
    for (const [schema, around, partOf] of places) {
      const stored = around({ n: 1, fax: 1, telex: 1 });
      assert.deepEqual(
        changed(schema, stored, (row) => partOf(row).n++),
        around({ n: 2, fax: 1, telex: 1 }),
      );
      assert.throws(() => changed(schema, stored, (row) => (partOf(row).pin = 1)), /\/pin is unknown/);
      assert.throws(() => changed(schema, stored, (row) => (partOf(row).n = 'x')), /must be number/);
    }
  });

  const ZStrict = z.strictObject({ n: z.number() });
  const LIBRARIES = {
    Valibot: v.strictObject({ n: v.number() }),
    'a pipe of Valibot': v.pipe(
      v.strictObject({ n: v.number() }),
      v.check(({ n }) => n > 0),
    ),
    'Zod Mini': mini.strictObject({ n: mini.number() }),
    'Zod 3': z3.object({ n: z3.number() }).strict(),
    ArkType: type({ n: 'number', '+': 'reject' }),
    'a named object of Zod': ZStrict.meta({ id: 'Strict' }),
    'a lazy schema': z.lazy(() => ZStrict),
    'a union': z.union([ZStrict, z.strictObject({ text: z.string() })]),
    'a reference': { $ref: '#/$defs/Strict', $defs: { Strict } },
    unevaluatedProperties: { allOf: [objectOf({ n: { type: 'number' } })], unevaluatedProperties: false },
  };
  for (const [name, schema] of Object.entries(LIBRARIES))
    it(`keeps the unknown fields of a stored row and refuses new ones with ${name}`, () => {
      const stored = { n: 1, fax: 1 };
      assert.deepEqual(
        changed(schema, stored, (row) => row.n++),
        { n: 2, fax: 1 },
      );
      assert.throws(() => changed(schema, stored, (row) => (row.pin = 1)), /pin/);
      assert.throws(() => changed(schema, stored, (row) => (row.n = 'x')), /\bn\b/);
    });

  it('keeps unknown fields within any container, as an object that is not strict does', () => {
    for (const Part of [ZStrict.meta({ id: 'Part' }), z.object({ n: z.number() })]) {
      const places: [z.ZodType, (part: object) => unknown, (value: Any) => Any][] = [
        [Part, (part) => part, (value) => value],
        [z.record(z.string(), Part), (part) => ({ key: part }), (value) => value.key],
        [z.tuple([z.number(), Part]), (part) => [1, part], (value) => value[1]],
        [z.map(z.string(), Part), (part) => new Map([['key', part]]), (value) => value.get('key')],
        [z.set(Part), (part) => new Set([part]), (value) => [...value][0]],
      ];
      for (const [container, around, partOf] of places) {
        const [schema, stored] = [z.object({ value: container }), { value: around({ n: 1, fax: 1 }) }];
        assert.deepEqual(
          changed(schema, stored, (row) => partOf(row.value).n++),
          { value: around({ n: 2, fax: 1 }) },
        );
        assert.throws(() => changed(schema, stored, (row) => (partOf(row.value).pin = 1)), /pin/);
      }
    }
  });

  it('hides no field that another branch of its union declares', () => {
    const schema = z.union([ZStrict, ZStrict.extend({ extra: z.number() })]);
    const stored = { n: 1, extra: 1, fax: 1 };
    assert.deepEqual(changed(schema, stored), stored);
    assert.throws(() => changed(schema, stored, (row) => (row.extra = 'x')), /extra/);
  });

  it('keeps the unknown fields of a row that is replaced without being read, only at their own places', () => {
    const store = new PagedStore();
    const stored = { fax: 1, part: { telex: 1 } };
    database<Any>(store, table())((rows) => rows.set('a', stored));
    const run = database<Any>(store, table(strictOf({ part: Strict }) as Any));
    run((rows) => rows.set('a', { ...stored, fax: 2 }));
    assert.throws(() => run((rows) => rows.set('a', { part: { fax: 1 } })), /\/part\/fax is unknown/);
    assert.throws(() => run((rows) => rows.set('a', { telex: 1 })), /\/telex is unknown/);
  });

  it('hides no field from the rules of an open part beside it', () => {
    const schema = objectOf({
      strict: Strict,
      open: { ...objectOf({}), additionalProperties: { type: 'number' } },
    });
    const stored = { strict: { fax: 1 }, open: { extra: 1 } };
    assert.deepEqual(changed(schema, stored), stored);
    assert.throws(() => changed(schema, stored, (row) => (row.open.extra = 'x')), /extra must be number/);
  });

  it('lets the schema see the other fields as they are', () => {
    const Part = z.strictObject({ n: z.number() });
    const schema = z.strictObject({
      first: Part,
      second: Part,
      none: Part.nullable(),
      pair: z.tuple([z.number(), z.object({})]),
      record: z.record(z.string(), z.number()),
      at: z.date(),
    });
    const [first, second] = [1, 2].map((n) => ({ n, fax: n }));
    const stored = { fax: 0, first, second, none: null, pair: [1, {}], record: { a: 1 }, at: new Date(5) };
    assert.deepEqual(changed(schema, stored), stored);
    assert.throws(() => changed(schema, stored, (row) => (row.record.a = 'x')), /record\/a/);
  });

  it('refuses a value of another type in its place', () => {
    const schema = strictOf({ part: Strict, list: { type: 'array', items: Strict } });
    for (const other of [null, 'text', Buffer.of(1), [{}]]) {
      assert.throws(() => changed(schema, { part: other }), /\/part must be object/);
      assert.throws(() => changed(schema, { list: [other] }), /\/list\/0 must be object/);
    }
  });
});
