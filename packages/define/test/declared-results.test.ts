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

  it('lacks a field that only one of two schemas allows', () => {
    assert.deepEqual(shown({ anyOf: [Person, { additionalProperties: true }] }, ADA), SHOWN);
    assert.deepEqual(shown({ allOf: [Person], additionalProperties: true }, ADA), SHOWN);
  });

  it('lacks an entry whose key fits no pattern, unless the schema allows further fields', () => {
    const byNumber = { type: 'object', patternProperties: { '^\\d+$': Person } };
    assert.deepEqual(shown(byNumber, { 1: ADA, guest: ADA }), { 1: SHOWN });
    const open = { ...byNumber, additionalProperties: true };
    assert.deepEqual(shown(open, { 1: ADA, guest: ADA }), { 1: SHOWN, guest: ADA });
  });

  describe('under a condition', () => {
    // oxlint-disable-next-line unicorn/no-thenable
    const when = (condition: object, then: object) => ({ if: condition, then });
    const isAdmin = { properties: { role: { const: 'admin' } }, required: ['role'] };
    const rule = when(isAdmin, { properties: { level: { type: 'number' } } });
    const admin = { ...ADA, role: 'admin', level: 1 };

    it('contains the fields of the condition only if it is fulfilled', () => {
      assert.deepEqual(shown({ ...Person, ...rule }, admin), { ...SHOWN, role: 'admin', level: 1 });
      assert.deepEqual(shown({ ...Person, ...rule }, { ...admin, role: 'guest' }), SHOWN);
    });

    it('contains only the declared parts of a field that nothing but the condition declares', () => {
      const schema = { ...named('id'), ...when({ properties: { owner: Person } }, { required: ['id'] }) };
      assert.deepEqual(shown(schema, { id: 1, owner: ADA }), { id: 1, owner: SHOWN });
    });

    it('contains all fields of an object that is declared open, at any depth', () => {
      const open = { ...Person, additionalProperties: true };
      for (const schema of [
        { ...open, ...rule },
        { ...Person, unevaluatedProperties: true, allOf: [rule] },
        { allOf: [{ $ref: '#/$defs/open' }, rule], $defs: { open } },
        { ...open, ...when(isAdmin, { $ref: '#/$defs/person' }), $defs: { person: Person } },
        { ...open, dependentSchemas: { role: named('level') } },
      ])
        assert.deepEqual(shown(schema, admin), admin);
      const inner = when({ properties: { user: isAdmin } }, { properties: { user: named('level') } });
      assert.deepEqual(shown({ properties: { user: open }, ...inner }, { user: admin }), { user: admin });
    });

    it('lacks the undeclared fields of an object that only the consequence describes', () => {
      assert.deepEqual(shown({ type: 'object', ...rule }, admin), { role: 'admin', level: 1 });
      const schema = { additionalProperties: true, ...when({}, { properties: { owner: Person } }) };
      assert.deepEqual(shown(schema, { id: 1, owner: ADA }), { id: 1, owner: SHOWN });
      const openBranch = { ...Person, ...when(isAdmin, { additionalProperties: true }) };
      assert.deepEqual(shown(openBranch, admin), { ...SHOWN, role: 'admin' });
    });

    it('is not narrowed by the condition itself', () => {
      assert.deepEqual(shown(when(isAdmin, { required: ['level'] }), admin), admin);
    });
  });

  it('contains the fields that it needs to stay valid', () => {
    for (const schema of [
      { ...Person, dependentRequired: { name: ['title'] } },
      { $schema: DRAFT_7, ...Person, dependencies: { name: ['title'] } },
    ]) {
      assert.deepEqual(shown(schema, { ...ADA, title: 'Dr' }), { ...SHOWN, title: 'Dr' });
      assert.deepEqual(shown(schema, { title: 'Dr' }), {});
    }
    for (const literal of [{ const: ADA }, { enum: [ADA] }])
      assert.deepEqual(shown({ ...Person, ...literal }, ADA), ADA);
    const owner = { ...ADA, isOwner: true };
    const list = {
      items: Person,
      contains: { properties: { isOwner: { const: true } }, required: ['isOwner'] },
    };
    assert.deepEqual(shown(list, [owner, { ...ADA, isOwner: false }]), [{ ...SHOWN, isOwner: true }, SHOWN]);
    assert.deepEqual(shown({ ...named('name'), contains: { required: ['name'] } }, [ADA]), [SHOWN]);
  });

  it('is an error if only its undeclared fields make it valid', () => {
    const twins = [ADA, { ...ADA, passwordHash: 'y' }];
    const [pair, unique] = [
      { ...Person, minProperties: 2 },
      { items: Person, uniqueItems: true },
    ];
    assert.throws(() => shown(pair, ADA), /without its undeclared fields, the result does not fit/);
    assert.throws(() => shown(unique, twins), /without its undeclared fields, the result does not fit/);
    assert.equal(resultCheck(unique, true)(twins, false), twins);
    assert.deepEqual(shown(unique, [ADA, { ...ADA, name: 'Eve' }]), [SHOWN, { name: 'Eve' }]);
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
