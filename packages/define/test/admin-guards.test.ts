import assert from 'node:assert/strict';
import { EngineAdmin } from '../dist/client/admin/admin.js';
import { schemasOf } from '../dist/definition/table-schema.js';
import { table } from '../dist/definition/table.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { search } from '../dist/ring/repair/search.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { success, type Inspection } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { database } from './one-table.js';

/** A client whose node has one table with these rows, and answers each repair with its request. */
function adminOf(values: readonly object[]): EngineAdmin {
  const store = new PagedStore();
  database<object>(store, table())((rows) => values.forEach((row, key) => rows.set(key, row)));
  const [schema] = schemasOf({ rows: table() }, assert.ok);
  const call = async (
    _: number,
    __: unknown,
    { inspection }: { inspection: Inspection & { kind: 'find' } },
  ) => {
    const transaction = new Transaction(store, { tables: [], nextIndexId: 0, dropped: [] }, 0, undefined);
    const rows = transaction.open(schema!);
    const { keys, next } = search(transaction, rows, inspection);
    const lines = keys.map((key) => `${key}\t${rows.stored(key)}`).join('\n');
    return { answer: success(writeValue({ shape: 0, next })), lines };
  };
  return Reflect.construct(EngineAdmin, [{ call }, { call: (_: string, repair: object) => repair }]);
}

describe("An administrator's search", () => {
  const keysOf = async (values: readonly object[], ...where: unknown[][]): Promise<unknown[]> =>
    (await adminOf(values).find('rows', where as never)).items.map(({ key }) => key);

  it('fails if it finds nothing because no row has a value of the compared type', async () => {
    await assert.rejects(keysOf([{ v: 1 }], ['v', '<', 'a']), /has a string in v, whose type is number$/);
    await assert.rejects(keysOf([{ v: {} }], ['v', '<', 1]), /whose type is object$/);
    await assert.rejects(keysOf([{ v: new Date(0) }], ['v', '>', 1]), /is Date. In a command, write/);
    await assert.rejects(keysOf([{ v: '6' }], ['v', '>=', 5]), /double quotes .* as in 'v>="5"'$/);
    await assert.rejects(keysOf([{ v: 'a' }], ['v', '<', new Date(0)]), /as in 'v<"2030-01-31"'$/);
    await assert.rejects(keysOf([{ v: true }], ['v', '>=', 'TRUE']), /write true or false$/);
    await assert.rejects(keysOf([{ v: 1 }], ['w', '>=', 1]), /no row of rows has a value in w/);
  });

  it('finds nothing in an empty table, with =, or if some row has the compared type', async () => {
    assert.deepEqual(await keysOf([], ['v', '<', 1]), []);
    assert.deepEqual(await keysOf([{ v: 1 }], ['v', '=', 'a'], ['v', '>', 1]), []);
    assert.deepEqual((await adminOf([{ v: 1 }]).find('rows', { v: 'a' })).items, []);
    for (const operator of ['<', '>'])
      assert.deepEqual(await keysOf([{ v: 'a' }, { v: 1 }], ['v', operator, 1]), []);
    assert.deepEqual(await keysOf([{ v: 'a' }, { v: 1 }], ['v', '>', 2]), []);
  });

  it('has a next page only if a further row matches', async () => {
    const admin = adminOf([{ v: 1 }, { v: 1 }, { v: 2 }]);
    const { items, next } = await admin.find('rows', { v: 1 }, { limit: 1 });
    assert.deepEqual(items, [{ key: 0, row: { v: 1 } }]);
    assert.deepEqual(await admin.find('rows', { v: 1 }, { limit: 1, after: next }), {
      items: [{ key: 1, row: { v: 1 } }],
    });
  });

  it('ends a page after 1000 rows, or after 4 MiB', async () => {
    for (const [count, length, expected] of [
      [1001, 0, 1000],
      [6, 900_000, 5],
    ] as const) {
      const admin = adminOf(Array(count).fill({ v: 1, text: 'a'.repeat(length) }));
      const { items, next } = await admin.find('rows', { v: 1 }, { limit: 2000 });
      assert.deepEqual([items.length, typeof next], [expected, 'string']);
    }
  });
});

describe("An administrator's load", () => {
  it('sends the shape only of the rows that have one', async () => {
    const rows = [
      { key: 1, row: 'a' },
      { key: 2, row: 'b', shape: 0 },
    ];
    assert.deepEqual(Reflect.get(await adminOf([]).load('rows', rows), 'rows'), [
      [1, 'a'],
      [2, 'b', 0],
    ]);
  });
});

describe("The options of an administrator's request", () => {
  it('keep unknown fields only on request', async () => {
    const keeps = async (options?: object): Promise<unknown> =>
      Reflect.get(await adminOf([]).load('rows', [], options), 'keepUnknown');
    assert.deepEqual([await keeps(), await keeps({ keepUnknown: true })], [undefined, true]);
  });

  it('pass the source of a load or an amendment to the node', async () => {
    const [admin, options] = [adminOf([]), { source: 'a.csv' }];
    for (const request of [admin.load('rows', [], options), admin.amend('rows', [], [], {}, options)])
      assert.equal(Reflect.get(Object(await request), 'source'), 'a.csv');
  });

  it('are off by default, and refused if they are misspelt or of another type', async () => {
    const admin = adminOf([]);
    const flagsOf = async (options?: object): Promise<unknown[]> => [
      Reflect.get(Object(await admin.set('rows', 1, {}, options && { create: true })), 'create'),
      Reflect.get(await admin.load('rows', [], options && { replace: true }), 'replace'),
    ];
    assert.deepEqual(
      [await flagsOf(), await flagsOf({})],
      [
        [false, false],
        [true, true],
      ],
    );
    for (const request of [
      admin.set('rows', 1, {}, { creat: true } as never),
      admin.load('rows', [], { replace: 'no' } as never),
      admin.load('rows', {} as never),
      admin.find('rows', { v: 1 }, { limits: 1 } as never),
      admin.find('rows', 'v' as never),
    ])
      await assert.rejects(request, { code: 'COTERIE_E_ARGUMENT' });
  });
});
