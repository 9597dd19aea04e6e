import assert from 'node:assert/strict';
import {
  defineEngine,
  table,
  type EngineTable,
  type ReadonlyEngineTable,
  type TableType,
} from '@coterie/sdk/define';
import { type } from 'arktype';
import fc from 'fast-check';
import * as v from 'valibot';
import { z } from 'zod';
import { schemasOf } from '../dist/definition/table-schema.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { rowPrefix } from '../dist/definition/catalog.js';
import { NO_SCHEMA } from '../dist/definition/scans.js';
import { encodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { FieldReader } from '../dist/wire/stored-fields.js';
import { writeState } from '../dist/wire/values.js';
import { started } from './defined-engines.js';
import { jsonLeaf, nested, rareLeaf, typedLeaf } from './stored-values.js';

type Row = Record<string, unknown>;
type Type = TableType<unknown, unknown>;

/** A query's view of these stored rows, whose keys are their positions. */
function queried(
  rows: Type,
  stored: readonly string[],
  isUnproven = false,
): ReadonlyEngineTable<Row, number> {
  const [schema] = schemasOf({ rows }, assert.ok);
  const store = new PagedStore();
  store.apply(stored.map((row, at) => `${rowPrefix('rows')}${encodeKey(at)}\t${row}`));
  const own = { name: 'rows', shape: schema!.shape, oldestShape: 0, indexes: [] };
  const tables = [isUnproven ? { ...own, history: [NO_SCHEMA] } : own];
  const transaction = new Transaction(store, { tables, nextIndexId: 0, dropped: [] }, 0, undefined);
  return new TableView(schema!, () => transaction) as never;
}

const pick = (row: Row, fields: readonly string[]): Row =>
  Object.fromEntries(fields.filter((name) => Object.hasOwn(row, name)).map((name) => [name, row[name]]));
const read = (rows: Type, row: unknown, fields: unknown): unknown[] => [
  ...queried(rows, [encodeRow(row, 0)]).values({ fields: fields as string[] }),
];

describe('the option fields', () => {
  const name = fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom('a', 'ab', 'b', 'c', '7', 'é', '', 'constructor') },
    fc.constantFrom('"', '<', '\n', 'x.y', 'a":', '\ud800'),
  );
  const row = fc.oneof(
    fc.dictionary(name, nested(name, jsonLeaf), { noNullPrototype: true }),
    fc.dictionary(name, fc.oneof(jsonLeaf, typedLeaf), { noNullPrototype: true }),
    fc.dictionary(name, nested(name, jsonLeaf, typedLeaf, rareLeaf)),
  );
  const migrations = [{ up: ({ a, ...rest }: Row) => ({ ...rest, c: a }), down: (old: Row) => old }];
  const Defaults = {
    type: 'object',
    properties: { a: { default: 5 }, b: { default: {}, properties: { c: { default: [1] } } } },
    additionalProperties: true,
  };
  const TABLES: Readonly<Record<string, Type>> = {
    'without a schema': table(),
    'with defaults': table(Defaults),
    'with a migration and defaults': table(Defaults, { migrations }),
  };

  for (const [title, rows] of Object.entries(TABLES))
    it(`gives what picking from the full rows gives, ${title}`, () =>
      fc.assert(
        fc.property(
          fc.array(fc.tuple(row, fc.boolean()), { minLength: 1, maxLength: 4 }),
          fc.array(name, { minLength: 1, maxLength: 4 }),
          fc.record({ gte: fc.nat(1), reverse: fc.boolean(), limit: fc.integer({ min: 1, max: 4 }) }),
          (values, fields, range) => {
            const isMigrated = title.includes('migration');
            const view = queried(
              rows,
              values.map(([value, isNew]) => encodeRow(value, Number(isMigrated && isNew))),
            );
            const expected = [...view.entries(range)].map(([key, full]) => [key, pick(full, fields)]);
            const same = (actual: unknown, wanted: unknown): void =>
              assert.equal(writeState(actual), writeState(wanted));
            same([...view.entries({ ...range, fields })], expected);
            same(view.page({ ...range, fields }).items, expected);
            same(
              [...view.values({ ...range, fields })],
              expected.map(([, partial]) => partial),
            );
          },
        ),
        { numRuns: 300 },
      ));

  it('reads numbers, strings and dates without parsing the other fields', () => {
    const reader = new FieldReader(['at', 'total', 'status']);
    const order = { items: [{ total: 1 }], status: 'open', total: 25 };
    assert.deepEqual(reader.read(encodeRow(order, 0).replace('1', '?'), 0), { total: 25, status: 'open' });
    const dated = encodeRow({ ...order, note: 'NOTE', at: new Date(5) }, 0).replace('"NOTE"', '?');
    assert.deepEqual(reader.read(dated, 0), { at: new Date(5), total: 25, status: 'open' });
  });

  it('fails for an unfit row exactly if a full read fails, also if the fault is in another field', () => {
    const rows = table(z.object({ a: z.number(), b: z.number() }));
    const stored = [encodeRow({ a: 1, b: 'x' }, 0)];
    assert.deepEqual([...queried(rows, stored).values({ fields: ['a'] })], [{ a: 1 }]);
    for (const range of [{}, { fields: ['a'] }] as object[])
      assert.throws(
        () => [...queried(rows, stored, true).values(range)],
        /does not fit this node's new schema/,
      );
  });

  it('is refused unless it is a list of names', () => {
    // oxlint-disable-next-line no-sparse-arrays
    for (const fields of ['a', [], [1], [['a']], { a: true }, new Set(['a']), ['__proto__'], [, 'a'], false])
      assert.throws(() => read(table(), { a: 1 }, fields), /must be an array of one or more names/);
    for (const fields of [null, undefined]) assert.deepEqual(read(table(), { a: 1 }, fields), [{ a: 1 }]);
    assert.throws(
      () => [...queried(table(), []).keys({ fields: ['a'] } as never)],
      /a range is an object with/,
    );
  });

  it('refuses a path, but reads a field that has a dot in its name', () => {
    assert.throws(
      () => read(table(), { a: { b: 1 } }, ['a.b']),
      /"a.b", which is not a field of rows: name a whole/,
    );
    assert.deepEqual(read(table(), { a: 1, 'a.b': 2 }, ['a.b']), [{ 'a.b': 2 }]);
  });

  it('refuses a name that the schema rules out, and no other', () => {
    const closed = [
      table(z.object({ a: z.number(), at: z.date().optional() })),
      table(v.object({ a: v.number() })),
      table(type({ a: 'number' })),
      table(z.object({ c: z.number().optional() }).and(z.object({ a: z.number() }))),
      table({ type: 'object', properties: { a: {} } }),
    ];
    for (const rows of closed) {
      assert.deepEqual(read(rows, { a: 1 }, ['a']), [{ a: 1 }]);
      assert.throws(
        () => read(rows, { a: 1 }, ['a', 'b']),
        /"fields" has "b", which is not a field of rows$/,
      );
    }
    const open = [
      table(z.looseObject({ a: z.number() })),
      table(v.looseObject({ a: v.number() })),
      table(z.object({ a: z.number() }).and(z.looseObject({}))),
      table(z.union([z.object({ a: z.number() }), z.object({ b: z.number() })])),
      table(true),
    ];
    for (const rows of open) assert.deepEqual(read(rows, { b: 1 }, ['b']), [{ b: 1 }]);
  });

  it('refuses a row that is not an object', () => {
    for (const value of [5, '{"a":1}', null, [{ a: 1 }], new Date(0), new Map([['a', 1]])])
      assert.throws(
        () => read(table(), value, ['a']),
        /0.* is not an object, so it cannot be read with "fields"/,
      );
  });
});

describe('the option fields in an engine', () => {
  type Order = { customer: string; total: number; placed: Date; isHidden?: boolean };
  const sizeOf = <R>(rows: ReadonlyEngineTable<R>): number => rows.size;
  const shop = defineEngine({
    name: 'shop',
    tables: { orders: table<Order>({ indexes: ['customer'] }) },
    commands: {
      put: ({ orders }, id: string, order: Order) => sizeOf(orders.set(id, order)),
      misuse({ orders }, at: number) {
        const index = orders.by('customer');
        const uses = [
          // @ts-expect-error a command reads full rows
          () => [...orders.values({ fields: ['total'] })],
          // @ts-expect-error a command reads full rows
          () => [...orders.entries({ fields: ['total'] })],
          // @ts-expect-error a command reads full rows
          () => orders.page({ fields: ['total'] }),
          // @ts-expect-error a command reads full rows
          () => [...index.range({ fields: ['total'] })],
          // @ts-expect-error a command reads full rows
          () => index.page({ fields: ['total'] }),
          // @ts-expect-error a command reads full rows
          () => index.get('ada', { fields: ['total'] }),
        ];
        uses[at]!();
      },
    },
    queries: {
      totals: ({ orders }): { total: number }[] => [...orders.values({ fields: ['total'] })],
      byIndex({ orders }) {
        const index = orders.by('customer');
        const fields = ['placed', 'total'] as const;
        // @ts-expect-error the field was not read
        void index.get('ada', { fields })?.customer;
        // @ts-expect-error the name is misspelt
        void orders.values({ fields: ['totl'] });
        return [
          index.get('ada', { fields }),
          [...index.all('ada', { fields })][0]?.[1],
          [...index.range({ gte: 'a', fields })][0]?.[1],
          index.page({ fields }).items[0]?.[1],
        ];
      },
      firsts: ({ orders }, names: string[]) => names.map(orders.by('customer').get),
      byRole: ({ orders }, names: Record<string, string>) => {
        // The function `mapValues` of lodash calls its callback in this way.
        const callback: (name: string, ...rest: never[]) => unknown = orders.by('customer').get;
        return Object.entries(names).map(([role, name]) => callback(name, role as never, names as never));
      },
      named: ({ orders }) => orders.by('customer').get('ada', 'total' as never),
      limited: ({ orders }) => [...orders.by('customer').all('ada', { limit: 1 } as never)],
      visible: ({ orders }, { range }: { range: object }) =>
        [...orders.values({ ...range })].filter(({ isHidden }) => isHidden !== true),
      chosen: ({ orders }, { fields }: { fields: 'total'[] }) => [...orders.values({ fields: [...fields] })],
    },
  });
  const order = { customer: 'ada', total: 5, placed: new Date(7) };
  async function withOrder() {
    const cluster = await started([shop], { nodes: 1 });
    const client = cluster.use(shop, 1);
    await client.put('a', order);
    return { cluster, client };
  }

  it('works in all methods of an index that return rows', async () => {
    const { client } = await withOrder();
    assert.deepEqual(await client.byIndex(), Array(4).fill({ placed: new Date(7), total: 5 }));
  });

  it('is the only option of a lookup, which can still be the callback of a collection', async () => {
    const { client } = await withOrder();
    assert.deepEqual(await client.firsts(['bob', 'ada']), [undefined, order]);
    assert.deepEqual(await client.byRole({ buyer: 'ada' }), [order]);
    await assert.rejects(client.limited(), /second argument of a lookup in orders/);
    await assert.rejects(client.named(), /second argument of a lookup in orders/);
  });

  it('is refused in a command', async () => {
    const { client } = await withOrder();
    for (let at = 0; at < 6; at++)
      await assert.rejects(client.misuse(at), /a command cannot read orders with "fields"/);
  });

  it('cannot be slipped into a range by the caller, unless the query copies it', async () => {
    const { client } = await withOrder();
    await client.put('a', { ...order, isHidden: true });
    assert.deepEqual(await client.visible({ range: { limit: 5 } }), []);
    await assert.rejects(client.visible({ range: { fields: ['total'] } }), /comes from the arguments/);
    assert.deepEqual(await client.chosen({ fields: ['total'] }), [{ total: 5 }]);
  });

  it('keeps a live query up to date', async () => {
    const { cluster, client } = await withOrder();
    const seen = client.totals.watch()[Symbol.asyncIterator]();
    const next = async (): Promise<unknown> => {
      const result = seen.next();
      await cluster.run(500);
      return (await result).value;
    };
    assert.deepEqual(await next(), [{ total: 5 }]);
    await client.put('a', { ...order, total: 6 });
    assert.deepEqual(await next(), [{ total: 6 }]);
  });
});

/** A function for the tables of queries still takes those of commands, whatever their rows are. */
export function asReadonly<R>(rows: EngineTable<R>, numbers: EngineTable<number>): unknown {
  return [rows satisfies ReadonlyEngineTable<R>, numbers satisfies ReadonlyEngineTable<number>];
}
