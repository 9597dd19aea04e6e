import assert from 'node:assert/strict';
import { table } from '../dist/definition/table.js';
import { isStored, schemasOf, type TableSchema } from '../dist/definition/table-schema.js';
import { upgradeRow } from '../dist/handlers/rows.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
const schemaOf = (rows: unknown): TableSchema => schemasOf({ rows } as never, assert.ok)[0]!;
const migration = (more: object = {}): Any => ({
  up: (row: unknown) => row,
  down: (row: unknown) => row,
  ...more,
});

describe('The definition of a table', () => {
  it('takes its first argument for a schema if that is true, has a keyword, or is followed by options', () => {
    const options = { storedAs: 'old' };
    const partsOf = (...args: unknown[]): unknown[] => {
      const type = Reflect.apply(table, undefined, args);
      return [type.schema, type.options];
    };
    for (const schema of [true, { type: 'object' }, { const: 1 }, { '~standard': {} }])
      assert.deepEqual(partsOf(schema), [schema, {}]);
    assert.deepEqual(
      [partsOf(), partsOf(options), partsOf({}, options)],
      [
        [undefined, {}],
        [undefined, options],
        [{}, options],
      ],
    );
  });

  it('keeps its schema and its earlier indexes with each further index', () => {
    const { schema, options } = table(true, { storedAs: 'old' }).index('a').unique('b').index('c', 'd');
    assert.deepEqual(
      [schema, options],
      [true, { storedAs: 'old', indexes: [['a'], ['c', 'd']], unique: [['b']] }],
    );
  });

  it('is refused with a message that names the mistake', () => {
    const mistakes: [object, RegExp][] = [
      ...['a b', 5, ['a']].map((storedAs): [object, RegExp] => [{ storedAs }, /"storedAs" of table rows/]),
      ...[{ myindexes: [] }, { uniques: [] }, { indexes: 'a' }].map((each): [object, RegExp] => [
        each,
        /is not one of the lists/,
      ]),
      ...[[], [5], ['a', 5], [{ nulls: 'omit' }], ['a', ['b']]].map((index): [object, RegExp] => [
        { indexes: [index] },
        /rows: an index is the name of a field/,
      ]),
      [{ indexes: [['a', 'b', { nulls: 'last' }]] }, /options of an index/],
      [{ indexes: [['a', 'b', { nulls: 'omit', other: 1 }]] }, /options of an index/],
      [{ indexes: [['a', { nulls: 'first' }]] }, /the index on a cannot have/],
      [{ indexes: ['a'], unique: ['a'] }, /two indexes on the same fields/],
      ...[null, migration({ up: 1 }), migration({ down: 1 })].map((each): [object, RegExp] => [
        { migrations: [each] },
        /needs the functions/,
      ]),
      [{ migrations: [migration({ keeps: 'a' })] }, /"keeps" is a list/],
    ];
    for (const [options, message] of mistakes)
      assert.throws(() => schemaOf(table(options as never)), message);
    assert.throws(() => schemaOf(null), /must come from table/);
    assert.throws(
      () => schemasOf({ a: table(), b: table({ storedAs: 'a' }) }, assert.ok),
      /a and b are both stored as a/,
    );
    assert.equal(schemasOf({ a: table(), b: table() }, assert.ok).length, 2);
  });

  it('checks rows with its schema, which must admit the indexed fields', () => {
    const validate = (value: Any): object => (value.a === 1 ? { value } : { issues: [{ message: 'not 1' }] });
    const type = table({
      '~standard': { validate, jsonSchema: { input: () => ({ properties: { a: {} } }) } },
    } as never);
    assert.throws(() => schemaOf(type.index('a')).check!({ a: 2 }), /not 1/);
    assert.throws(
      () => schemaOf(type.index('b')),
      /rows: its schema is invalid: it lacks the indexed field b/,
    );
    assert.equal(schemaOf(table()).check, undefined);
  });

  it('stores an index, and keeps its old signature, unless it has a path or lists nulls', () => {
    const indexes = [
      ['a', 'b'],
      ['a', 'c', { nulls: 'omit' }],
      ['a', 'd', { nulls: 'first' }],
      ['a', 'e.f'],
    ];
    assert.deepEqual(
      schemaOf(table({ indexes, unique: ['g'] } as never)).indexes.map((index) => [
        index.signature,
        isStored(index, 0),
      ]),
      [
        ['[false,"a","b"]', true],
        ['[false,"a","c"]', true],
        ['[false,"a","d",{"listsNulls":true}]', false],
        ['[false,"a","e.f",{"listsNulls":false}]', false],
        ['[true,"g"]', true],
      ],
    );
  });

  it('derives an index up to the last migration that does not keep all its fields, or their parents', () => {
    const indexOf = (fields: string[], ...migrations: object[]) =>
      schemaOf(table({ indexes: [fields], migrations: migrations.map(migration) } as never)).indexes[0]!;
    const keeping = { keeps: ['a', 'b'] };
    assert.deepEqual(
      [['a', 'b.x'], ['a', 'c'], ['ab']].map((fields) => indexOf(fields, {}, keeping).since),
      [1, 2, 2],
    );
    const index = indexOf(['a'], {}, keeping);
    assert.deepEqual([isStored(index, 0), isStored(index, 1), index.derivation.length], [false, true, 12]);
    assert.equal(index.derivation, indexOf(['a'], {}, { ...keeping, up: Object }).derivation);
    assert.notEqual(index.derivation, indexOf(['a'], { up: Object }, keeping).derivation);
  });
});

describe('The "up" of a migration', () => {
  const second = (more: object): TableSchema =>
    schemaOf(table({ migrations: [migration(), migration(more)] }));
  const upgrade = (more: object, row: unknown = { a: { b: 1 }, c: 1 }): unknown =>
    upgradeRow(second(more), row, 0);

  it('must return a row, and null only for null', () => {
    assert.throws(() => upgrade({ up: () => undefined }), /^TypeError: migration 2 of rows returns no row/);
    assert.throws(() => upgrade({ up: () => null }), /would destroy the row/);
    assert.equal(upgrade({}, null), null);
  });

  it('is named in what it throws', () => {
    const cause = new Error('no');
    assert.throws(() => upgrade({ up: () => assert.fail(cause) }), {
      message: 'no (in migration 2 of rows)',
      cause,
    });
  });

  it('must not change a field that it keeps, not even in place', () => {
    const up = (row: Any): unknown => (row.a.b++, row);
    for (const keeps of [['c', 'a'], ['a.b']]) assert.throws(() => upgrade({ up, keeps }), /changes a field/);
    assert.deepEqual(upgrade({ up, keeps: ['c'] }), { a: { b: 2 }, c: 1 });
  });

  it('runs twice at its first use and in a trial, and must give the same result', () => {
    let [calls, step] = [0, 0];
    const schema = second({ up: () => ++calls * step });
    for (const expected of [2, 3]) assert.deepEqual([upgradeRow(schema, 1, 0), calls], [0, expected]);
    step = 1;
    assert.throws(() => upgradeRow(schema, 1, 0, 2, true), /returns different results/);
  });

  it('runs again only in the next millisecond, but waits for no stopped clock, and not in a trial', () => {
    /* oxlint-disable no-restricted-properties -- The test replaces the clock, and never reads the real one. */
    const { now } = Date;
    let reads = 0;
    const readsOf = (work: () => unknown): number => ((reads = 0), work(), reads);
    try {
      Date.now = () => Math.floor(++reads / 10);
      assert.throws(() => upgrade({ up: () => Date.now() }), /returns different results/);
      const schema = second({});
      assert.equal(
        readsOf(() => upgradeRow(schema, 1, 1)),
        10,
      );
      assert.equal(
        readsOf(() => upgradeRow(schema, 1, 1, 2, true)),
        0,
      );
      Date.now = () => (reads++, 0);
      assert.equal(
        readsOf(() => upgradeRow(second({}), 1, 1)),
        100_001,
      );
    } finally {
      Date.now = now;
    }
  });
});
