import assert from 'node:assert/strict';
import { declaredFields } from '../dist/definition/declared-fields.js';
import { rowCheck } from '../dist/definition/row-check.js';
import type { SchemaNode } from '../dist/definition/schema-graph.js';

describe('The declared fields of a value', () => {
  const node = (more: Partial<SchemaNode> = {}): SchemaNode => ({
    schema: {},
    inPlace: [],
    properties: new Map(),
    patterns: [],
    tuple: [],
    ...more,
  });
  const closed = (properties: Record<string, SchemaNode>, more: Partial<SchemaNode> = {}): SchemaNode =>
    node({ schema: { properties }, properties: new Map(Object.entries(properties)), ...more });
  const [ANY, ONLY_A, ONLY_B] = [node(), closed({ a: node() }), closed({ b: node() })];
  const row = (): object => Object.freeze({ a: 1, b: 2, c: 3 });
  const kept = (value: unknown, ...schemas: SchemaNode[]): unknown => declaredFields(value, value, schemas);

  it('are the value itself if it has no fields or no schema', () => {
    for (const value of [null, 'abc', new Date(0), Uint8Array.of(1)])
      assert.equal(kept(value, ONLY_A), value);
    const value = row();
    assert.equal(kept(value), value);
  });

  it('are all fields unless a schema lists properties and says nothing about others', () => {
    assert.deepEqual([kept(row(), ANY), kept(row(), closed({}, { otherProperties: ANY }))], [row(), row()]);
    assert.deepEqual(kept(row(), ANY, ONLY_A), { a: 1 });
    assert.deepEqual(kept(Object.assign(Object.create(null), row()), ONLY_A), { a: 1 });
  });

  it('include required fields and those that match a pattern', () => {
    const schema = closed({}, { schema: { properties: {}, required: ['a'] }, patterns: [[/^b/, ANY]] });
    assert.deepEqual(kept(row(), schema), { a: 1, b: 2 });
  });

  it('are those of each branch that the value matches, however deeply the branches are nested', () => {
    const hasC = (json: unknown): boolean => 'c' in (json as object);
    const inner = node({ inPlace: [[ONLY_B, hasC]] });
    const schema = closed({ a: ANY }, { inPlace: [[inner, () => true]] });
    assert.deepEqual([kept(row(), schema), kept({ a: 1, b: 2 }, schema)], [{ a: 1, b: 2 }, { a: 1 }]);
    assert.deepEqual(kept({ x: [row()] }, closed({ x: node({ otherItems: schema }) })), {
      x: [{ a: 1, b: 2 }],
    });
  });

  it('follow the schema of each property, and that for other properties only where there is none', () => {
    const schema = closed({ x: ONLY_A }, { patterns: [[/y/, ONLY_A]], otherProperties: ONLY_B });
    assert.deepEqual(kept({ x: row(), y: row(), z: row() }, schema), {
      x: { a: 1 },
      y: { a: 1 },
      z: { b: 2 },
    });
  });

  it('follow the schema of each item of an array, a Set and a Map, even if JSON lacks the item', () => {
    const list = node({ tuple: [ONLY_A], otherItems: ONLY_B });
    const withoutJson = (value: unknown, schema: SchemaNode): unknown =>
      declaredFields(value, undefined, [schema]);
    assert.deepEqual(withoutJson([row(), row()], list), [{ a: 1 }, { b: 2 }]);
    assert.deepEqual(withoutJson(new Set([row()]), list), new Set([{ a: 1 }]));
    assert.deepEqual(
      withoutJson(new Map([['k', row()]]), node({ otherItems: list })),
      new Map([['k', { b: 2 }]]),
    );
  });

  it('are also all that a list of rows shows under the schema of one row', () => {
    assert.deepEqual(kept([row()], ONLY_A), [{ a: 1 }]);
    const nested = { x: row() };
    assert.deepEqual(kept([nested], node({ otherProperties: ONLY_A })), [nested]);
  });
});

describe("The schema of a table's rows", () => {
  /** A schema of a library, with this JSON Schema and this output. */
  const standard = (json: object, output = (row: unknown) => row): never =>
    ({
      '~standard': {
        validate: (row: unknown) => ({ value: output(row) }),
        jsonSchema: { input: () => json },
      },
    }) as never;

  function faultOf(row: unknown, output: unknown, ...stored: [unknown?]): string | undefined {
    const check = rowCheck(
      standard({ properties: {} }, () => output),
      [],
    );
    try {
      return void check(row, stored.length === 0 ? undefined : () => stored[0]);
    } catch (error) {
      return (error as Error).message.split(' ', 3).join(' ');
    }
  }

  it('must admit each indexed field, or the field with which its path begins', () => {
    const schema = standard({ properties: { a: {}, 'b.c': {} } });
    rowCheck(schema, ['a', 'a.x', 'b.c']);
    for (const field of ['b', 'x.a'])
      assert.throws(() => rowCheck(schema, ['a', field]), { message: `it lacks the indexed field ${field}` });
    assert.throws(
      () => rowCheck(standard({ properties: {}, additionalProperties: false }), ['a']),
      TypeError,
    );
  });

  it('may admit an indexed field in any other way', () => {
    const keywords = '$ref allOf anyOf oneOf if dependentSchemas dependencies unevaluatedProperties';
    for (const keyword of [...keywords.split(' '), 'additionalProperties', 'patternProperties'])
      rowCheck(standard({ properties: {}, [keyword]: [] }), ['a']);
    rowCheck(true, ['a'])({ b: 1 });
  });

  it('accepts a row that it would return unchanged', () => {
    const row = (): object => ({ a: [{ b: NaN }], c: new Date(0), d: null, e: new Set([1]) });
    assert.equal(faultOf(row(), row()), undefined);
    assert.equal(faultOf({ a: undefined }, {}), undefined);
  });

  it('refuses a row that it would complete, strip or convert, and names the field', () => {
    assert.equal(faultOf({ a: [{}] }, { a: [{ b: 1 }] }), '/a/0/b is missing,');
    assert.equal(faultOf({ a: { b: 1 } }, { a: {} }), '/a/b is unknown');
    assert.equal(faultOf(Object.assign(Object.create(null), { a: 1 }), {}), '/a is unknown');
    for (const pair of [
      ['1', 1],
      [[], {}],
      [null, {}],
      [new Date(0), {}],
      [new Date(0), new Date(1)],
    ])
      for (const [given, output] of [pair, pair.toReversed()])
        assert.equal(faultOf({ a: given }, { a: output }), '/a would be');
  });

  it('lets an unknown field remain that the stored row has, in any item of an array', () => {
    const fault = (stored: unknown): unknown => faultOf({ a: [{ b: 1 }] }, { a: [{}] }, stored);
    assert.equal(fault({ a: [{}, { b: 0 }] }), undefined);
    for (const stored of [undefined, { b: 1 }, { a: 1 }, { a: [{ c: 1 }] }])
      assert.equal(fault(stored), '/a/0/b is unknown');
    assert.equal(faultOf({ a: { b: 1 } }, {}, { a: { c: 1 } }), undefined);
    assert.equal(faultOf({ a: '1' }, { a: 1 }, { a: '1' }), '/a would be');
  });

  it('refuses a field that a JSON Schema does not declare', () => {
    const check = rowCheck({ type: 'object', properties: { a: {} } }, []);
    check({ a: 1 });
    assert.throws(() => check({ b: 1 }), { message: '/b is unknown to the schema' });
  });
});
