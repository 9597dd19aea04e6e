import assert from 'node:assert/strict';
import type { KeyBounds, RowKey } from '@coterie/sdk/define';
import fc from 'fast-check';
import { database, type Row, type Rows } from './one-table.js';

const text = fc.string({ unit: fc.constantFrom(...'ab\0\x01\t\n\ud7ff\uffff😀'), maxLength: 2 });
const number = fc.oneof(fc.integer({ min: -2, max: 2 }), fc.double({ noNaN: true })).map((n) => n + 0);
const date = fc.integer({ min: -5, max: 5 }).map((time) => new Date(time));
const part = fc.oneof(text, number, date, fc.boolean());
const path = fc.array(fc.constantFrom<string | number>('a', 'b', 1), { maxLength: 3 });
const KEYS: Readonly<Record<string, fc.Arbitrary<RowKey>>> = {
  strings: text,
  numbers: number,
  dates: date,
  pairs: fc.tuple(fc.constantFrom('a', 'b'), part),
  'tuples of any length': path,
  'tuples of texts': fc.array(fc.constantFrom('a', 'b'), { maxLength: 3 }),
  'mixed keys': fc.oneof(part, path),
};
const row = fc.record({ owner: fc.constantFrom('a', 'ab', 'b'), at: fc.integer({ min: 0, max: 2 }) });

const rank = (key: unknown): number =>
  Array.isArray(key) ? 0 : key instanceof Date ? 2 : ({ boolean: 1, number: 3 }[typeof key as string] ?? 4);

/** @param partly true: a tuple equals the bound that has its first parts */
function compare(key: unknown, bound: unknown, partly = false): number {
  if (!Array.isArray(key) || !Array.isArray(bound))
    return (
      rank(key) - rank(bound) ||
      ((key as number) < (bound as number) ? -1 : Number((key as number) > (bound as number)))
    );
  for (let at = 0; at < Math.min(key.length, bound.length); at++)
    if (compare(key[at], bound[at]) !== 0) return compare(key[at], bound[at]);
  return partly ? Math.min(0, key.length - bound.length) : key.length - bound.length;
}

/** Whether the first parts in which a key and a bound differ have the same type. */
function isComparable(key: unknown, bound: unknown): boolean {
  if (!Array.isArray(key) || !Array.isArray(bound)) return rank(key) === rank(bound);
  const at = key.findIndex((part, place) => place < bound.length && compare(part, bound[place]) !== 0);
  return at < 0 || rank(key[at]) === rank(bound[at]);
}

/** Whether a part of the bound has a type that none of the keys with the same leading parts has. */
function hasWrongType(keys: readonly unknown[], bound: unknown): boolean {
  const pathOf = (key: unknown): unknown[] => (Array.isArray(key) ? [[], ...key] : [key]);
  return pathOf(bound).some((part, at, parts) => {
    const others = keys
      .map(pathOf)
      .filter((path) => path.length > at && compare(path.slice(0, at), parts.slice(0, at)) === 0);
    return others.length > 0 && others.every((path) => rank(path[at]) !== rank(part));
  });
}

function isWithin(key: unknown, { gt, gte, lt, lte, prefix }: KeyBounds<unknown>, isGtKey = false): boolean {
  const begins = typeof prefix === 'string' && typeof key === 'string' && key.startsWith(prefix);
  return (
    [gt, gte, lt, lte].every((bound) => bound === null || isComparable(key, bound)) &&
    (gt === null || compare(key, gt, !isGtKey) > 0) &&
    (gte === null || compare(key, gte) >= 0) &&
    (lt === null || compare(key, lt) < 0) &&
    (lte === null || compare(key, lte, true) <= 0) &&
    (prefix === undefined || begins || compare(key, prefix, true) === 0)
  );
}

/** A range fails if a bound lies outside a prefix that is a tuple. */
function agreesWithPrefix({ prefix, ...bounds }: KeyBounds<unknown>): boolean {
  const agrees = (bound: unknown): boolean =>
    compare(bound, prefix, true) === 0 || compare(prefix, bound, true) === 0;
  return !Array.isArray(prefix) || Object.values(bounds).every((bound) => bound === null || agrees(bound));
}

function boundsOf<K>(bound: fc.Arbitrary<K>): fc.Arbitrary<KeyBounds<K>> {
  const each = fc.oneof({ arbitrary: fc.constant(null), weight: 3 }, bound);
  return fc
    .record({ gt: each, gte: each, lt: each, lte: each, prefix: each })
    .map(({ prefix, ...bounds }) => (prefix === null ? bounds : { ...bounds, prefix }) as KeyBounds<K>)
    .filter(agreesWithPrefix);
}

for (const [kind, key] of Object.entries(KEYS))
  describe(`the pages of a table with ${kind}`, () => {
    const isOneType = !['pairs', 'tuples of any length', 'mixed keys'].includes(kind);
    const scenario = fc.record({
      rows: fc.array(fc.tuple(key, row), { maxLength: 25, size: 'max' }),
      // One for each gap between two pages. Without a row it deletes.
      writes: fc.array(fc.tuple(key, fc.option(row))),
      limit: fc.integer({ min: 1, max: 4 }),
      reverse: fc.boolean(),
    });
    type Scenario = typeof scenario extends fc.Arbitrary<infer S> ? S : never;
    type Pager = (rows: Rows, after: unknown) => { items: [RowKey, Row][]; next: unknown };

    /** Pages while it writes. The rows that no write touches must come once and in order, as `listing` has them. */
    function check(
      { rows, writes, reverse }: Scenario,
      page: Pager,
      listing: (all: [RowKey, Row][], count: Rows) => [RowKey, Row][],
    ): void {
      const run = database();
      run((table) => rows.forEach(([key, row]) => table.set(key, row)));
      const all = rows.filter(
        ([key], at) => rows.findLastIndex(([other]) => compare(key, other) === 0) === at,
      );
      const expected = run((table) =>
        listing(
          all.sort(([a], [b]) => compare(a, b)),
          table,
        ),
      );
      const seen: [RowKey, Row][] = [];
      let gaps = 0;
      for (let after: unknown = null; ;) {
        const { items, next } = run((table) => page(table, after));
        seen.push(...items);
        if ((after = next) === null) break;
        const [key, row] = writes[gaps++] ?? [];
        if (key !== undefined) run((table) => (row ? table.set(key, row) : table.delete(key)));
        assert.ok(gaps < 100, 'the pages do not end');
      }
      const untouched = (list: [RowKey, Row][]): string[] =>
        list
          .filter(([key]) => !writes.some(([other]) => compare(key, other) === 0))
          .map((pair) => inspect(pair));
      assert.deepEqual(untouched(seen), untouched(reverse ? expected.reverse() : expected));
    }
    const inspect = ([key, { owner, at }]: [RowKey, Row]): string =>
      `${rank(key)} ${JSON.stringify(key)} ${String(key)} ${owner} ${at}`;

    it('have each row of a range once, and its count', () =>
      fc.assert(
        fc.property(scenario, boundsOf(key), (given, bounds) => {
          const { limit, reverse } = given;
          const has = (key: unknown): boolean => given.rows.some(([other]) => compare(other, key) === 0);
          // A bound must not change its meaning between two pages.
          const writes = given.writes.filter(
            ([key]) => isOneType && (bounds.gt === null || compare(key, bounds.gt) !== 0),
          );
          const keys = given.rows.map(([key]) => key);
          if (Object.values(bounds).some((bound) => bound !== null && hasWrongType(keys, bound))) {
            const run = database();
            run((rows) => given.rows.forEach(([key, row]) => rows.set(key, row)));
            assert.throws(() => run((rows) => rows.page({ ...bounds, reverse })), /where the keys have/);
            return assert.throws(() => run((rows) => rows.count(bounds)), /where the keys have/);
          }
          check(
            { ...given, writes },
            (rows, after) => rows.page({ ...bounds, limit, reverse, after: after as string }),
            (all, rows) => {
              const within = all.filter(([key]) => isWithin(key, bounds, has(bounds.gt)));
              assert.equal(rows.count(bounds), within.length);
              return within;
            },
          );
        }),
        { numRuns: 200 },
      ));

    it('have each row of an index once, although many have equal values', () => {
      const value = fc.oneof(
        row.map(({ owner }) => [owner]),
        row.map(({ owner, at }) => [owner, at]),
      );
      fc.assert(
        fc.property(scenario, boundsOf(value), (given, drawn) => {
          const { limit, reverse } = given;
          const bounds = drawn as KeyBounds<[string, number]>;
          const valueOf = ([, { owner, at }]: [RowKey, Row]): unknown => [owner, at];
          check(
            given,
            (rows, after) =>
              rows.by('owner', 'at').page({ ...bounds, limit, reverse, after: after as string }),
            (all, rows) => {
              const within = all.filter((pair) => isWithin(valueOf(pair), drawn));
              assert.equal(rows.by('owner', 'at').count(bounds), within.length);
              return within.sort((a, b) => compare(valueOf(a), valueOf(b)));
            },
          );
        }),
        { numRuns: 60 },
      );
    });

    // A bound selects only the keys of its own type.
    if (isOneType)
      it('have each row once with the last key as a bound, which is null at first', () =>
        fc.assert(
          fc.property(scenario, (given) => {
            const { limit, reverse } = given;
            // A tuple that is no key any more stands for all that begin with it.
            const isPrefix = (key: RowKey): boolean =>
              given.rows.some(([other]) => compare(other, key) > 0 && compare(other, key, true) === 0);
            check(
              { ...given, writes: given.writes.filter(([key, row]) => row !== null || !isPrefix(key)) },
              (rows, after) => {
                const items = [...rows.entries({ [reverse ? 'lt' : 'gt']: after, limit, reverse })];
                return { items, next: items.at(-1)?.[0] ?? null };
              },
              (all) => all,
            );
          }),
          { numRuns: 60 },
        ));
  });

describe('the prefix of a range', () => {
  const METHODS: Readonly<Record<string, (rows: Rows, range: object) => number>> = {
    keys: (rows, range) => [...rows.keys(range)].length,
    values: (rows, range) => [...rows.values(range)].length,
    entries: (rows, range) => [...rows.entries(range)].length,
    page: (rows, range) => rows.page(range).items.length,
    count: (rows, range) => rows.count(range),
    'range of an index': (rows, range) => [...rows.by('owner', 'at').range(range)].length,
    'page of an index': (rows, range) => rows.by('owner', 'at').page(range).items.length,
    'count of an index': (rows, range) => rows.by('owner', 'at').count(range),
  };
  const withTenants = (test: (rows: Rows) => void): void =>
    database()((rows) => {
      for (const owner of ['acme', 'zeta']) rows.set([owner, 1], { owner, at: 1 });
      test(rows);
    });

  for (const [name, count] of Object.entries(METHODS)) {
    it(`is refused by ${name} if it is null or undefined, or contains such an element`, () => {
      for (const missing of [undefined, null]) {
        const refusal = { name: 'TypeError', message: new RegExp(`is ${missing}: .* omit "prefix"`) };
        database()((rows) => assert.throws(() => count(rows, { prefix: missing }), refusal));
        withTenants((rows) => {
          assert.throws(() => count(rows, { prefix: missing }), refusal);
          for (const prefix of [[missing], ['acme', missing]])
            assert.throws(() => count(rows, { prefix }), /a key is a string/);
        });
      }
    });

    it(`may be omitted for ${name}, whose other bounds may be null or undefined`, () =>
      withTenants((rows) => {
        for (const missing of [undefined, null]) {
          const bounds = { gt: missing, gte: missing, lt: missing, lte: missing };
          const range = name.startsWith('page') ? { ...bounds, after: missing } : bounds;
          assert.deepEqual([count(rows, range), count(rows, { ...range, prefix: ['acme'] })], [2, 1]);
        }
      }));
  }

  it('is refused by clear, which would delete the rows of all tenants', () =>
    withTenants((rows) => {
      const clear: (...args: unknown[]) => void = rows.clear.bind(rows);
      for (const range of [{ prefix: ['acme'] }, 'acme', undefined])
        assert.throws(() => clear(range), { name: 'TypeError', message: /takes no arguments/ });
      assert.equal(rows.size, 2);
      clear();
      assert.equal(rows.size, 0);
    }));

  it('may be an empty string, 0 or false', () =>
    database()((rows) => {
      for (const key of ['a', 0, false]) rows.set(key, { owner: 'acme', at: 1 });
      assert.deepEqual(
        ['', 0, false].map((prefix) => [...rows.keys({ prefix })]),
        [['a'], [0], [false]],
      );
    }));

  it('cannot be bypassed with a lookup of a missing key or value', () =>
    withTenants((rows) => {
      const index = rows.by('owner', 'at');
      for (const missing of [undefined, null, [undefined, 1], [null, 1]] as never[]) {
        for (const method of ['get', 'has', 'delete'] as const)
          assert.throws(() => rows[method](missing), TypeError);
        assert.throws(() => index.get(missing), TypeError);
        assert.throws(() => [...index.all(missing)], TypeError);
      }
    }));
});

describe('a cursor', () => {
  it('is refused by another listing, and cannot leave the range of its own', () => {
    const run = database();
    run((rows) => ['a1', 'a2', 'b1', 'b2'].forEach((key) => rows.set(key, { owner: key[0]!, at: 0 })));
    run((rows) => {
      const after = rows.page({ limit: 1 }).next!;
      assert.deepEqual(
        rows.page({ prefix: 'b', after }).items.map(([key]) => key),
        ['b1', 'b2'],
      );
      assert.throws(() => rows.page({ after, reverse: true }), /not from this listing/);
      assert.throws(() => rows.by('owner', 'at').page({ after }), /not from this listing/);
      for (const other of ['a1', after.slice(0, -1), 7, {}])
        assert.throws(() => rows.page({ after: other as string }), /not from this listing/);
      for (const limit of [0, -1, 1.5, NaN]) assert.throws(() => rows.page({ limit }), /whole number/);
      assert.throws(() => rows.by('owner', 'at').all(null as never), /needs a value/);
    });
  });
});

describe('an index lookup in a command', () => {
  it('sees every change in place, also one that is taken back, and one of a Date', () => {
    database()((rows) => {
      const found = (owner: string): unknown[] =>
        Array.from(rows.by('owner', 'at').range({ prefix: [owner] }), ([key]) => key);
      const [first, second] = [
        { owner: 'a', at: 1 },
        { owner: 'a', at: new Date(5) },
      ];
      rows.set(1, first);
      assert.deepEqual(found('a'), [1]);
      rows.set(2, second as unknown as Row);
      first.owner = 'b';
      assert.deepEqual([found('a'), found('b')], [[2], [1]]);
      first.owner = 'a';
      second.at.setTime(7);
      assert.deepEqual([found('a'), found('b')], [[2, 1], []]);
      assert.deepEqual(rows.by('owner', 'at').get(['a', new Date(7) as never]), second);
      rows.delete(1);
      first.owner = 'c';
      assert.deepEqual(found('c'), []);
    });
  });

  it('encodes no key of the rows that have not changed', () => {
    let encodings = 0;
    const { setFloat64 } = DataView.prototype as { setFloat64: (...args: unknown[]) => void };
    // Each number of a key passes through it.
    DataView.prototype.setFloat64 = function (this: DataView, ...args) {
      encodings++;
      setFloat64.apply(this, args);
    };
    try {
      database()((rows) => {
        for (let n = 0; n < 500; n++)
          rows
            .set(n, { owner: `${n}`, at: 1 })
            .by('owner', 'at')
            .get([`${n}`, 1]);
      });
    } finally {
      DataView.prototype.setFloat64 = setFloat64;
    }
    assert.ok(encodings > 500 && encodings < 10 * 500, `${encodings}`);
  });
});
