import assert from 'node:assert/strict';
import { table, type RowKey } from '@coterie/sdk/define';
import { database } from './one-table.js';

/** Returns the keys of a range, after it has checked that the count and the reverse order agree with them. */
function selected(keys: readonly RowKey[], bounds: object): unknown[] {
  return database<number>(
    undefined,
    table(),
  )((rows) => {
    for (const key of keys) rows.set(key, 1);
    const found = [...rows.keys(bounds)];
    assert.deepEqual([...rows.keys({ ...bounds, reverse: true })], found.toReversed());
    assert.equal(rows.count(bounds), found.length);
    return found;
  });
}

describe('A range of rows', () => {
  it('is an object with known options, or null', () =>
    database()((rows) => {
      assert.deepEqual(
        [rows.count(), rows.count(null as never), [...rows.keys({ limit: null as never })]],
        [0, 0, []],
      );
      for (const wrong of [5, { gt: 1, from: 1 }, { limit: 1 }])
        assert.throws(
          () => rows.count(wrong as never),
          /a range is an object with gt, gte, lt, lte, prefix$/,
        );
      assert.throws(() => rows.count({ gt: 1, prefx: 'a' } as never), /unknown option "prefx": a range/);
      assert.throws(() => [...rows.values({ field: ['a'] } as never)], /unknown option "field": .* fields$/);
      assert.throws(() => rows.count({ ['x'.repeat(1000)]: 1 } as never), /unknown option "x{60}":/);
      for (const prefix of [null, undefined])
        assert.throws(() => rows.count({ prefix } as never), /omit "prefix"/);
      assert.throws(() => [...rows.keys({ limit: 'all' as never })], /limit of a range is not a number/);
      assert.throws(() => rows.page({ limit: NaN }), /limit of a page/);
    }));

  it('includes a bound only with gte and lte, and ignores a null', () => {
    const ranges = [
      {},
      { gt: 2 },
      { gte: 2 },
      { lt: 2 },
      { lte: 2 },
      { gt: 1, gte: 3 },
      { lt: 2, lte: 3 },
      { gt: null },
    ];
    assert.deepEqual(
      ranges.map((bounds) => selected([1, 2, 3], bounds).join('')),
      ['123', '3', '23', '1', '12', '3', '1', '123'],
    );
  });

  it('takes a text as the prefix of longer texts, but not within a tuple', () => {
    assert.deepEqual(selected(['a', 'ab', 'b'], { prefix: 'a', lt: 'z' }), ['a', 'ab']);
    assert.deepEqual(
      selected(
        [
          ['a', 1],
          ['ab', 1],
        ],
        { prefix: ['a'] },
      ),
      [['a', 1]],
    );
    assert.deepEqual(selected([1, 1 + Number.EPSILON], { prefix: 1 }), [1]);
  });

  it('continues after a key with the longer tuples, but skips all tuples that begin with a partial bound', () => {
    assert.deepEqual(selected([['a'], ['a', 1], ['b']], { gt: ['a'] }), [['a', 1], ['b']]);
    assert.deepEqual(selected([['a', 1], ['b']], { gt: ['a'] }), [['b']]);
  });

  it('needs bounds that agree with a tuple as its prefix, and may be shorter or longer', () => {
    const keys = [['a', 1, 1]];
    for (const gte of [['a'], ['a', 1, 0]]) assert.deepEqual(selected(keys, { prefix: ['a', 1], gte }), keys);
    assert.throws(() => selected(keys, { prefix: ['a', 1], gte: ['a', 0] }), /must begin with the parts/);
  });

  it('omits the keys that cannot be compared with a bound, and fails if there are only such keys', () => {
    const keys = [['a', true], ['a', 1], ['a', 'x'], ['b', 'x'], 'text'];
    assert.deepEqual(selected(keys, { gte: ['a', 0] }), [keys[1], keys[3]]);
    assert.deepEqual(selected(keys, { lte: ['a', 5] }), [keys[1]]);
    assert.deepEqual(selected(keys, { gt: ['a', 5], lt: ['a', 2] }), []);
    assert.throws(() => selected(['text'], { gte: 5 }), /has a number where the keys have a string/);
  });

  it('is judged only at its start, so a loop may delete all rows of its type', () =>
    database<number>(
      undefined,
      table(),
    )((rows) => {
      rows.set(1, 1).set(2, 1).set('text', 1);
      for (const key of rows.keys({ gte: 0 })) rows.delete(key);
      assert.deepEqual([...rows.keys()], ['text']);
    }));

  it('cannot be passed to clear', () =>
    database<number>(
      undefined,
      table(),
    )((rows) => {
      assert.throws(() => Reflect.apply(rows.clear, rows.set(1, 1), [undefined]), /takes no arguments/);
      assert.equal(rows.size, 1);
      rows.clear();
      assert.equal(rows.size, 0);
    }));
});

describe('A range of an index', () => {
  // oxlint-disable-next-line typescript/no-explicit-any
  const withRows = (test: (rows: any) => void): void =>
    database<object>(
      undefined,
      table().index('owner').index('owner', 'at'),
    )((rows) => test(rows.set(1, { owner: 'a', at: 1 }).set(2, { owner: 'ab', at: 1 })));

  it('takes a text as its prefix only if the index has one field', () =>
    withRows((rows) => {
      const [single, compound] = [rows.by('owner'), rows.by('owner', 'at')];
      assert.deepEqual(
        [single.count({ prefix: 'a' }), compound.count({ prefix: ['a'] }), compound.count()],
        [2, 1, 2],
      );
      for (const method of ['count', 'page'])
        assert.throws(() => compound[method]({ prefix: 'a' }), /must be an array: \{ prefix: \[owner\] \}/);
    }));

  it('fails with a bound of another type, unlike a lookup, which needs a value for each field', () =>
    withRows((rows) => {
      assert.throws(() => [...rows.by('owner').range({ gte: 5, lte: 5 })], /has a number where/);
      assert.deepEqual([...rows.by('owner').all(5)], []);
      assert.deepEqual([...rows.by('owner', 'at').all(['a', 1])], [[1, { owner: 'a', at: 1 }]]);
      for (const value of [null, undefined, ['a', 1]])
        assert.throws(() => rows.by('owner').all(value), /needs a value/);
    }));

  it('takes only fields as the option of a lookup, and ignores what a collection passes to its callback', () =>
    withRows((rows) => {
      const get = rows.by('owner').get as (...args: unknown[]) => unknown;
      for (const rest of [[], [{}], [0], ['key', {}]])
        assert.deepEqual(get('a', ...rest), { owner: 'a', at: 1 });
      for (const options of ['at', true, { limit: 1 }, { fields: ['at'], limit: 1 }])
        assert.throws(() => get('a', options), /second argument of a lookup/);
      assert.throws(() => get('a', { fields: ['at'] }), /a command cannot read rows with "fields"/);
    }));

  it('ends at its limit, and lists a row once although the loop moves it ahead', () =>
    withRows((rows) => {
      assert.equal([...rows.by('owner').range({ limit: 1 })].length, 1);
      const keys = [];
      for (const [key, row] of rows.by('owner').range()) {
        keys.push(key);
        if (keys.length < 5) rows.set(key, { ...row, owner: `z${row.owner}` });
      }
      assert.deepEqual(keys, [1, 2]);
    }));
});
