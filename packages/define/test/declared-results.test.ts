import assert from 'node:assert/strict';
import { z } from 'zod';
import { resultCheck } from '../dist/definition/schemas.js';

const ADA = { name: 'Ada', passwordHash: 'x' };
const DRAFT_7 = 'http://json-schema.org/draft-07/schema#';
const SHOWN = { name: 'Ada' };
const Person = { type: 'object', properties: { name: { type: 'string' } } };

describe('the result that an end user receives', () => {
  const shown = (schema: object | true, result: unknown): unknown => {
    const before = structuredClone(result);
    const check = resultCheck(schema, true);
    const output = check(result, true);
    assert.deepEqual(result, before);
    assert.equal(check(result, false), result);
    return output;
  };
  const named = (key: string) => ({ properties: { [key]: true } });
  const ofKind = (kind: string, person: object) => ({ properties: { kind: { const: kind }, person } });
  const Whole = { properties: { name: true, passwordHash: true } };
  const tree = (person: object) => ({ ...person, children: [{ ...person, children: [person] }] });
  const withChildren = ($ref: string) => ({ properties: { name: true, children: { items: { $ref } } } });

  /** Each case has a schema, and a function that places a person in a result. */
  const PLACES: Readonly<Record<string, [object, (person: object) => unknown]>> = {
    'a property': [{ properties: { owner: Person } }, (owner) => ({ owner })],
    'a list': [{ items: Person }, (person) => [person, person]],
    'a tuple': [{ prefixItems: [true, Person], items: Whole }, (person) => [ADA, person, ADA]],
    'the rest of a tuple': [{ prefixItems: [true], unevaluatedItems: Person }, (person) => [ADA, person]],
    'a tuple of draft 7': [
      { items: [{ anyOf: [Person] }, true], additionalItems: Person },
      (person) => [person, ADA, person],
    ],
    'a Set': [{ items: Person }, (person) => new Set([person])],
    'a Map': [{ items: { prefixItems: [true, Person] } }, (person) => new Map([['ada', person]])],
    'a dictionary': [{ ...named('own'), additionalProperties: Person }, (ada) => ({ own: ADA, ada })],
    'the rest of an object': [
      { ...named('own'), unevaluatedProperties: Person },
      (ada) => ({ own: ADA, ada }),
    ],
    'a pattern': [{ properties: {}, patternProperties: { '^\\p{Ll}': Person } }, (ada) => ({ ada })],
    'an optional result': [{ anyOf: [{ type: 'null' }, false, Person] }, (person) => person],
    'a list whose schema describes only a row': [named('name'), (person) => [['ada', person]]],
    'a definition': [{ $defs: { 'a/b c': Person }, $ref: '#/$defs/a~1b%20c' }, (person) => person],
    'a union in a definition': [
      { definitions: { 'a/b ~%': { oneOf: [Person] } }, items: { $ref: '#/definitions/a~1b%20~0%25' } },
      (person) => [person],
    ],
    'an anchor': [
      { $schema: DRAFT_7, definitions: { a: { $id: '#who', ...Person } }, $ref: '#who' },
      (person) => person,
    ],
    'a recursive schema': [{ $defs: { node: withChildren('#/$defs/node') }, $ref: '#/$defs/node' }, tree],
    'a schema that refers to its root': [{ $id: 'Node', ...withChildren('#') }, tree],
    'a nested schema with an id': [
      { $id: 'https://example.org/a#', items: { $id: 'b', anyOf: [withChildren('#')] } },
      (person) => [tree(person)],
    ],
    'the matching branch of a union': [
      { items: { oneOf: [ofKind('own', Whole), ofKind('other', Person)] } },
      (person) => [
        { kind: 'own', person: ADA },
        { kind: 'other', person },
      ],
    ],
    'the branch that a condition selects': [
      // oxlint-disable-next-line unicorn/no-thenable
      { items: { if: ofKind('own', {}), then: ofKind('own', Whole), else: ofKind('other', Person) } },
      (person) => [
        { kind: 'own', person: ADA },
        { kind: 'other', person },
      ],
    ],
    'a schema that another field selects': [
      {
        items: {
          ...Person,
          dependentSchemas: { isOwn: { properties: { isOwn: true, passwordHash: true } } },
        },
      },
      (person) => [person, { ...ADA, isOwn: true }],
    ],
    'a schema that Zod has generated': [
      { ...z.toJSONSchema(z.array(z.object({ name: z.string() }).nullable()), { io: 'input' }) },
      (person) => [person, null],
    ],
  };
  for (const [place, [schema, around]] of Object.entries(PLACES))
    it(`lacks an undeclared field in ${place}`, () =>
      assert.deepEqual(shown(schema, around(ADA)), around(SHOWN)));

  it('contains the fields of all parts of an intersection, and the required fields', () => {
    const schema = { allOf: [named('a'), { $ref: '#/$defs/b' }], required: ['c'], $defs: { b: named('b') } };
    assert.deepEqual(shown(schema, { a: 1, b: 2, c: 3, d: 4 }), { a: 1, b: 2, c: 3 });
  });

  it('lacks a field that only a condition mentions, or that only one of two schemas allows', () => {
    // oxlint-disable-next-line unicorn/no-thenable
    assert.deepEqual(shown({ ...Person, if: Whole, then: { required: ['name'] } }, ADA), SHOWN);
    assert.deepEqual(shown({ anyOf: [Person, { additionalProperties: true }] }, ADA), SHOWN);
  });

  it('lacks an undeclared field that is named like a member of all objects, or is in an object without a prototype', () => {
    assert.deepEqual(shown(Person, { ...SHOWN, constructor: 'x', toString: 'x' }), SHOWN);
    assert.deepEqual(resultCheck(Person, true)(Object.assign(Object.create(null), ADA), true), SHOWN);
  });

  it('contains all fields if the schema allows further fields, or lists none', () => {
    const open = [true, { type: 'string' }].map((additionalProperties) => ({
      ...Person,
      additionalProperties,
    }));
    for (const schema of [true, {}, { type: 'object' }, ...open, z.looseObject({})] as const)
      assert.deepEqual(shown(schema, ADA), ADA);
  });

  it('keeps the types that JSON lacks', () => {
    const result = { at: new Date(5), big: 1n, bytes: Uint8Array.of(1), none: undefined };
    const text = { type: 'string' };
    const schema = { properties: { at: text, big: text, bytes: text, none: text } };
    assert.deepEqual(shown(schema, { ...result, passwordHash: 'x' }), result);
    assert.equal(shown({ anyOf: [Person, { type: 'null' }] }, undefined), undefined);
  });

  it('is the output of a schema that transforms it', () => {
    const card = z.string().transform((digits) => digits.slice(-2));
    assert.deepEqual(shown(z.object({ card }), { card: '1234' }), { card: '34' });
  });

  it('is an error if a strict schema refuses it', () => {
    for (const schema of [{ ...Person, additionalProperties: false }, z.strictObject({ name: z.string() })])
      assert.throws(() => shown(schema, ADA), /does not fit "returns"/);
  });

  it('needs a schema whose references have a known target, unlike the result of a program', () => {
    const dynamic = { $dynamicAnchor: 'node', properties: { next: { $dynamicRef: '#node' } } };
    const outside = { $ref: 'https://json-schema.org/draft/2020-12/schema' };
    assert.throws(() => resultCheck(dynamic, true), /use "\$ref"/);
    assert.throws(() => resultCheck(outside, true), /copy its target into "\$defs"/);
    for (const schema of [dynamic, outside]) assert.equal(resultCheck(schema, false)(ADA, false), ADA);
  });
});
