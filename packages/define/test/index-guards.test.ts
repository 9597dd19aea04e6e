import assert from 'node:assert/strict';
import { duplicatesPrefix, indexPrefix } from '../dist/definition/catalog.js';
import {
  fieldOf,
  indexValues,
  mustBeUnique,
  refuseHidden,
  valueAt,
} from '../dist/definition/index-values.js';
import { boundTypes, refuseAbsentTypes, type BoundType } from '../dist/handlers/bound-types.js';
import { duplicateRows, markDuplicate, unmarkDuplicate } from '../dist/handlers/duplicates.js';
import { encodeKey, encodePart } from '../dist/storage/keys.js';
import { WriteSet } from '../dist/storage/write-set.js';

function keyspaceWith(...keys: string[]): WriteSet {
  const writes = new WriteSet({ get: () => undefined, seek: () => undefined, count: () => 0 });
  for (const key of keys) writes.set(key, '');
  return writes;
}

const indexOf = (more: object = {}): never => ({ id: 1, fields: ['a', 'b'], unique: true, ...more }) as never;
const NULLS_FIRST = indexOf({ nulls: 'first' });

describe('The indexed values of a row', () => {
  it('are its fields in the order of the index, including zero, false and the empty string', () => {
    for (const b of [0, false, ''])
      assert.equal(indexValues(indexOf(), { b, a: b }), encodePart(b).repeat(2));
    assert.equal(indexValues(indexOf(), { b: 1, a: 'x' }), encodePart('x') + encodePart(1));
  });

  it('include a later null only if the index lists nulls, before all other values', () => {
    for (const row of [{ a: 1 }, { a: 1, b: null }]) {
      for (const nulls of [undefined, 'omit']) assert.equal(indexValues(indexOf({ nulls }), row), undefined);
      const values = indexValues(NULLS_FIRST, row)!;
      assert.ok(encodePart(1) < values && values < indexValues(NULLS_FIRST, { a: 1, b: false })!);
    }
  });

  it('do not exist if the first field is null, or the row has no fields', () => {
    for (const row of [{ b: 1 }, { a: null, b: 1 }, null, 7])
      assert.equal(indexValues(NULLS_FIRST, row), undefined);
    assert.equal(indexValues(indexOf({ fields: ['length'] }), 'text'), undefined);
  });

  it('are refused with the name of a field that cannot be a key', () => {
    assert.throws(
      () => indexValues(indexOf(), { a: 1, b: {} }),
      (error: Error) => error.message.startsWith('the indexed field b: ') && error.cause instanceof TypeError,
    );
  });

  it('must be unique only in a unique index, and only without a null', () => {
    const must = (index: never, row: object): boolean => mustBeUnique(index, indexValues(index, row));
    assert.deepEqual(
      [{ a: 'a', b: 'a' }, { a: 1 }, {}].map((row) => must(NULLS_FIRST, row)),
      [true, false, false],
    );
    assert.equal(must(indexOf({ unique: false }), { a: 1, b: 1 }), false);
  });

  it('are refused if a later null would hide the row, unless the index has made a choice', () => {
    for (const row of [{ a: 0 }, { a: 1, b: null }]) {
      assert.throws(() => refuseHidden(indexOf(), row), /^TypeError: b is null or missing/);
      for (const nulls of ['omit', 'first']) refuseHidden(indexOf({ nulls }), row);
    }
    for (const row of [{ a: 1, b: 0 }, { b: 1 }, {}]) refuseHidden(indexOf(), row);
  });

  it('come from a path only if the index has paths, and the row lacks a field of that name', () => {
    assert.deepEqual(
      [{}, { hasPaths: false }, { hasPaths: true }].map((index) =>
        fieldOf(index as never, { a: { b: 1 } }, 'a.b'),
      ),
      [undefined, undefined, 1],
    );
    assert.equal(valueAt({ a: { b: 1 }, 'a.b': 2 }, 'a.b'), 2);
  });

  it('come only from own fields of objects, and from a collection only by position', () => {
    const row = { list: [7], set: new Set(), text: 'abc', none: null, plain: {} };
    const at = (path: string): unknown => fieldOf({ hasPaths: true }, row, path);
    assert.equal(at('list.0'), 7);
    for (const path of ['list.10', 'text.length', 'none.a', 'plain.a', 'plain.toString', 'toString'])
      assert.equal(at(path), undefined, path);
    for (const path of ['list.a', 'list.a1', 'list.1a', 'set.a']) {
      assert.throws(() => at(path), /cannot lead through/, path);
      assert.equal(valueAt(row, path), undefined);
    }
  });
});

describe('Duplicates in a unique index', () => {
  const VALUES = indexValues(NULLS_FIRST, { a: 1, b: 1 })!;
  const entry = (key: string, values = VALUES): string => indexPrefix(1) + values + encodeKey(key);
  const isMarked = (writes: WriteSet, values = VALUES): boolean =>
    writes.get(duplicatesPrefix(1) + values) !== undefined;

  it('are named by the first two rows with exactly these values', () => {
    const other = entry('w', indexValues(NULLS_FIRST, { a: 1, b: 2 }));
    const rowsOf = (...keys: string[]): unknown =>
      duplicateRows(keyspaceWith(other, ...keys.map((key) => entry(key))), indexOf(), VALUES);
    assert.deepEqual([rowsOf(), rowsOf('x'), rowsOf('z', 'y', 'x')], [undefined, undefined, '"x" and "y"']);
  });

  it('are marked from the second row on, unless they are allowed', () => {
    const marks = (index: never, values: string, ...keys: string[]): boolean => {
      const writes = keyspaceWith(...keys.map((key) => entry(key, values)));
      markDuplicate(writes, index, values);
      return isMarked(writes, values);
    };
    assert.deepEqual([marks(indexOf(), VALUES, 'x'), marks(indexOf(), VALUES, 'x', 'y')], [false, true]);
    assert.equal(marks(indexOf({ unique: false }), VALUES, 'x', 'y'), false);
    assert.equal(marks(NULLS_FIRST, indexValues(NULLS_FIRST, { a: 1 })!, 'x', 'y'), false);
  });

  it('stay marked until one row is left', () => {
    const writes = keyspaceWith(entry('x'), entry('y'), entry('z'));
    markDuplicate(writes, indexOf(), VALUES);
    const afterDeleting = (key: string): boolean => {
      writes.set(entry(key), undefined);
      unmarkDuplicate(writes, indexOf(), VALUES);
      return isMarked(writes);
    };
    assert.deepEqual(['x', 'y'].map(afterDeleting), [true, false]);
  });

  it('cost a deletion no search without a mark, and no read in an ordinary index', () => {
    const unexpected = (): never => assert.fail('an unnecessary read');
    unmarkDuplicate(
      new WriteSet({ count: () => 0, get: () => undefined, seek: unexpected }),
      indexOf(),
      VALUES,
    );
    unmarkDuplicate(
      new WriteSet({ count: () => 0, get: unexpected, seek: unexpected }),
      indexOf({ unique: false }),
      VALUES,
    );
  });
});

describe('A bound of a range', () => {
  const SPACE = 'r1/';
  const KEYS = { 'an array': [1], 'a boolean': true, 'a Date': new Date(0), 'a number': 1, 'a string': 'a' };
  const stored = (key: unknown): string => SPACE + encodeKey(key);
  const typesOf = (bound: unknown, side: BoundType['side'] = 'lower'): BoundType[] =>
    boundTypes(SPACE, encodeKey(bound), side);
  const check = (bound: unknown, keys: string[], found?: string): void =>
    refuseAbsentTypes(
      { writes: keyspaceWith(...keys), schema: { name: 'rows' } } as never,
      typesOf(bound),
      found,
    );

  it('has a type for each of its parts, which applies to the keys with the same leading parts', () => {
    assert.deepEqual(
      typesOf(['a', 1], 'prefix'),
      [
        [SPACE, '['],
        [stored([]), 's'],
        [stored(['a']), 'n'],
      ].map(([lead, tag]) => ({ side: 'prefix', lead, tag, otherTypes: undefined })),
    );
  });

  it('excludes the keys that would pass it only because of their type', () => {
    const excluded = (side: BoundType['side']): string[] => {
      const [from, to] = typesOf(new Date(5), side)[0]!.otherTypes!;
      return Object.entries(KEYS).flatMap(([name, key]) =>
        from <= stored(key) && stored(key) < to ? name : [],
      );
    };
    assert.deepEqual(excluded('lower'), ['a number', 'a string']);
    assert.deepEqual(excluded('upper'), ['an array', 'a boolean']);
  });

  it('is refused if there are keys, but none of its type', () => {
    for (const [given, bound] of Object.entries(KEYS))
      for (const [present, key] of Object.entries(KEYS)) {
        check(bound, [stored(key), stored(bound)]);
        const message = `a bound of a range on rows has ${given} where the keys have ${present}: convert the bound`;
        if (given !== present)
          assert.throws(() => check(bound, [stored(key)]), { name: 'TypeError', message });
      }
  });

  it('is judged in a later part only by keys with the same leading parts, and not by nulls', () => {
    assert.throws(
      () => check(['a', 1], [stored(['a', 'x']), stored(['b', 1])]),
      /a number where the keys have a string/,
    );
    check(['a', 1], [stored(['b', 'x']), `${SPACE}[${indexValues(NULLS_FIRST, { a: 'a' })}`]);
    check(1, []);
  });

  it('needs no search for a type that a key of the range has', () => {
    check(1, [stored('a')], stored(2));
    assert.throws(() => check(1, [stored('a')], stored('a')), TypeError);
  });
});
