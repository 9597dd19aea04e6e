import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { table, type Condition } from '@coterie/sdk/define';
import { Prng } from '@coterie/testkit/simulation';
import { schemasOf } from '../dist/definition/table-schema.js';
import { load } from '../dist/handlers/repaired-rows.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { search } from '../dist/ring/repair/search.js';
import { decodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { orderedTypeOf } from '../dist/wire/conditions.js';

interface Row {
  mail: string;
  team?: string;
  joined?: Date;
  home?: { floor: number | string | null };
  note?: string;
}

const schemas = schemasOf(
  { rows: table({ unique: ['mail'], indexes: [['team', 'joined', { nulls: 'omit' }]] } as never) },
  assert.ok,
);
const indexes = schemas[0]!.indexes.map((index, id) => ({ ...index, id }));
const catalog = {
  tables: [{ name: 'rows', shape: 0, oldestShape: 0, indexes }],
  nextIndexId: 2,
  dropped: [],
};

function put(store: PagedStore, rows: readonly (readonly [number, Row])[], replace = true): object {
  const transaction = new Transaction(store, catalog, 0, '');
  const counts = load(transaction, schemas, { table: 'rows', rows, replace });
  transaction.close();
  store.apply(transaction.writes.lines());
  return counts;
}

function find(
  store: PagedStore,
  where: readonly Condition[],
  limit = 1000,
  hasTime?: () => boolean,
): { keys: number[]; slices: number } {
  const result = { keys: [] as number[], slices: 0 };
  for (let after: string | null | undefined; after !== null; result.slices++) {
    const transaction = new Transaction(store, catalog, 0, undefined);
    const { keys, next } = search(
      transaction,
      transaction.open(schemas[0]!),
      { where, after, limit },
      hasTime,
    );
    assert.ok(keys.length <= limit);
    result.keys.push(...keys.map((key) => decodeKey(key) as number));
    after = next;
  }
  result.keys.sort((a, b) => a - b);
  return result;
}

describe('a search of a table', () => {
  const store = new PagedStore();
  const rows: Row[] = [];

  before(() => {
    const random = new Prng(1);
    for (let key = rows.length; key < 1100; key++)
      rows.push({
        mail: `m${key}`,
        team: random.pick(['desk', 'sales']),
        ...(random.chance(0.7) && { joined: new Date(random.below(50)) }),
        ...(random.chance(0.7) && { home: { floor: random.pick([1, 2, 3, '2', null]) } }),
      });
    put(store, [...rows.entries()]);
  });

  it('finds exactly the matching rows, including those that an index omits', () => {
    const day = new Date(20);
    const cases: [Condition[], (row: Row) => unknown][] = [
      [[['team', '=', 'desk']], ({ team }) => team === 'desk'],
      [
        [
          ['team', '=', 'desk'],
          ['joined', '<', day],
        ],
        ({ team, joined }) => team === 'desk' && joined! < day,
      ],
      [
        [
          ['team', '=', 'desk'],
          ['joined', '>=', day],
        ],
        ({ team, joined }) => team === 'desk' && joined! >= day,
      ],
      [
        [
          ['team', '<=', 'desk'],
          ['joined', '=', day],
        ],
        ({ team, joined }) => team === 'desk' && +joined! === 20,
      ],
      [
        [
          ['mail', '>', 'm5'],
          ['mail', '<=', 'm6'],
        ],
        ({ mail }) => mail > 'm5' && mail <= 'm6',
      ],
      [[['joined', '=', null]], ({ joined }) => joined === undefined],
      [[['home.floor', '>', 1]], ({ home }) => home?.floor === 2 || home?.floor === 3],
      [[['home.floor', '!=', null]], ({ home }) => home?.floor],
      [[['home', '=', { floor: '2' }]], ({ home }) => home?.floor === '2'],
    ];
    for (const [at, [where, matches]] of cases.entries())
      assert.deepEqual(
        find(store, where, at % 2 === 0 ? 16 : 45).keys,
        rows.flatMap((row, key) => (matches(row) ? key : [])),
      );
  });

  it('matches no row with a bound of another type, and refuses one without an order', () => {
    for (const operator of ['<', '>'] as const)
      for (const condition of [
        ['mail', operator, 5],
        ['joined', operator, '2016-01-01'],
      ] as const)
        assert.deepEqual(find(store, [condition]).keys, []);
    assert.throws(() => find(store, [['joined', '<', null]]), /joined can be compared only with/);
  });

  it('orders strings, numbers with bigints, booleans and Dates, and nothing else', () => {
    assert.deepEqual(['a', 1, 1n, true, new Date(0), null, undefined, {}].map(orderedTypeOf), [
      ...['string', 'number', 'number', 'boolean', 'Date'],
      ...[undefined, undefined, undefined],
    ]);
  });

  it('takes 1 to 32 well-formed conditions, as a list or as an object', () => {
    const condition = ['mail', '=', 'm1'] as const;
    for (const where of [Array(32).fill(condition), { mail: 'm1' }, [condition, ['home', '!=', {}]]])
      assert.deepEqual(find(store, where as never).keys, [1]);
    for (const count of [0, 33])
      assert.throws(() => find(store, Array(count).fill(condition)), /from 1 to 32/);
    for (const wrong of [{ 0: 'mail', 1: '=' }, [1, '=', 1], ['mail', '==', 1]])
      assert.throws(() => find(store, [condition, wrong as never]), /a condition is a list/);
  });

  it('uses an index that fits, and otherwise scans in slices of limited rows and bytes', () => {
    assert.deepEqual(find(store, [['mail', '=', 'm1099']]), { keys: [1099], slices: 1 });
    assert.deepEqual(find(store, [['note', '=', '']]), { keys: [], slices: 3 });
    const large = new PagedStore();
    for (const key of [0, 1, 2]) put(large, [[key, { mail: `${key}`, note: 'x'.repeat(300_000) }]]);
    assert.deepEqual(find(large, [['note', '>', '']]), { keys: [0, 1, 2], slices: 3 });
  });

  it('scans without seeking or looking up each row', () => {
    const reads = [mock.method(store, 'get'), mock.method(store, 'seek')];
    try {
      const { slices } = find(store, [['note', '=', '']]);
      // A slice reads the key of the cursors, for the one that it receives and for the one that it returns.
      assert.ok(reads[0]!.mock.callCount() + reads[1]!.mock.callCount() <= 2 * slices);
    } finally {
      mock.restoreAll();
    }
  });

  it('ends a slice when its time is up, but only after one row, and the next slice goes on from there', () => {
    for (const where of [
      ['home.floor', '=', 1],
      ['mail', '<', 'm11'],
    ] as const) {
      const { keys } = find(store, [where]);
      let calls = 0;
      assert.deepEqual(find(store, [where], 1000, () => ++calls % 21 !== 0).keys, keys);
      const hurried = find(store, [where], 1000, () => false);
      assert.deepEqual(hurried.keys, keys);
      assert.ok(hurried.slices >= keys.length, `${hurried.slices} slices`);
    }
  });
});

describe('a load of rows', () => {
  const rowsOf = (mails: string, first = 0): [number, Row][] =>
    Array.from(mails, (mail, at) => [first + at, { mail }]);

  it('lets rows exchange unique values, and names the row that leaves a duplicate', () => {
    const store = new PagedStore();
    put(store, rowsOf('abcd'));
    assert.deepEqual(put(store, rowsOf('bcad')), { added: 0, replaced: 3, unchanged: 1, kept: 0 });
    assert.deepEqual(
      Array.from('bcad', (mail) => find(store, [['mail', '=', mail]]).keys),
      [[0], [1], [2], [3]],
    );
    assert.throws(() => put(store, rowsOf('cbd')), { at: 2, unique: ['mail'] });
    assert.throws(() => put(store, rowsOf('xa', 4), false), { at: 1, unique: ['mail'] });
  });

  it('keeps an existing row unless it may replace it', () => {
    const store = new PagedStore();
    put(store, rowsOf('ab'));
    assert.deepEqual(put(store, rowsOf('axy'), false), { added: 1, replaced: 0, unchanged: 1, kept: 1 });
    assert.deepEqual(find(store, [['mail', '=', 'b']]).keys, [1]);
  });

  it('refuses a shape that the code does not know, and a table that only the catalog has', () => {
    const loaded = (declared: typeof schemas, shape: unknown): number => {
      const transaction = new Transaction(new PagedStore(), catalog, 0, '');
      const rows = [[0, { mail: 'a' }, shape as number]] as const;
      return load(transaction, declared, { table: 'rows', rows, replace: false }).added;
    };
    assert.equal(loaded(schemas, 0), 1);
    for (const shape of [-1, 1, '0']) assert.throws(() => loaded(schemas, shape), /the row has shape/);
    assert.throws(() => loaded([], 0), /does not declare rows/);
  });

  it('lets a later row of the same key replace one that has a duplicate, and names an invalid row at once', () => {
    const store = new PagedStore();
    put(store, rowsOf('ab'));
    put(store, [...rowsOf('b'), ...rowsOf('c')]);
    assert.deepEqual(find(store, [['mail', '=', 'c']]).keys, [0]);
    const invalid = [...rowsOf('b'), [5, { mail: {} as never }] as const];
    assert.throws(
      () => put(store, invalid),
      (error: Error) => Reflect.get(error, 'at') === 1 && !('unique' in error),
    );
  });
});
