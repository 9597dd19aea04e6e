import assert from 'node:assert/strict';
import { Type as Old } from '@sinclair/typebox';
import { scope, type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { z as z3 } from 'zod/v3';
import { DIGEST_CHARS, fitOf, type RowFit } from '../dist/definition/row-fit.js';
import { valueTypeOf } from '../dist/definition/value-types.js';

const fit = (schema: object): RowFit => fitOf(schema, undefined, [])!;
const digestOf = (schema: object): string => fit(schema).digest;
const defaultsOf = (schema: object): string[] =>
  fit(schema).defaults.map(({ path, json }) => `${path.join('.')}=${json}`);
/** An exclamation mark follows each required field. */
const fieldsOf = (schema: object): string[] =>
  fit(schema).fields.map(({ path, isRequired }) => path.join('.') + (isRequired ? '!' : ''));
const objectOf = (properties: object, rules = {}): object => ({ type: 'object', properties, ...rules });

describe('The declared fields of a schema', () => {
  const zodOf = (zod: typeof z): object =>
    zod.object({
      host: zod.string().min(2),
      note: zod.string().optional(),
      env: zod.string().default('prod'),
      id: zod.string().default(() => crypto.randomUUID()),
      place: zod.object({ city: zod.string() }).nullable(),
      ports: zod.array(zod.object({ speed: zod.number().default(1) })).optional(),
    });
  const SCHEMAS = {
    'Zod 4': zodOf(z),
    'Zod 3': zodOf(z3 as never),
    Valibot: v.object({
      host: v.pipe(v.string(), v.minLength(2)),
      note: v.optional(v.string()),
      env: v.optional(v.string(), 'prod'),
      id: v.optional(v.string(), () => crypto.randomUUID()),
      place: v.nullable(v.object({ city: v.string() })),
      ports: v.optional(v.array(v.object({ speed: v.optional(v.number(), 1) }))),
    }),
    ArkType: type({
      host: 'string >= 2',
      'note?': 'string',
      env: 'string = "prod"',
      id: type('string').default(() => crypto.randomUUID()),
      place: type({ city: 'string' }).or('null'),
      'ports?': type({ speed: 'number = 1' }).array(),
    }),
    'JSON Schema': objectOf(
      {
        host: { $ref: '#/$defs/host' },
        note: { type: 'string' },
        env: { type: 'string', default: 'prod' },
        id: { type: 'string' },
        place: { anyOf: [{ $ref: '#/$defs/place' }, { type: 'null' }] },
        ports: { type: 'array', items: objectOf({ speed: { type: 'number', default: 1 } }) },
      },
      {
        required: ['host', 'env', 'id', 'place'],
        $defs: {
          host: { type: 'string', minLength: 2 },
          place: objectOf({ city: { type: 'string' } }, { required: ['city'] }),
        },
      },
    ),
  };

  for (const [library, schema] of Object.entries(SCHEMAS))
    it(`are found with their rules, defaults and types in ${library}`, () => {
      const found = fieldsOf(schema);
      assert.deepEqual(found.slice(0, 6).sort(), ['env', 'host!', 'id!', 'note', 'place!', 'ports']);
      assert.deepEqual(found.slice(6), ['place.city!', 'ports.0.speed']);
      assert.deepEqual(defaultsOf(schema), ['env="prod"', 'ports.0.speed=1']);
      const { fields: declared, hidesRules, digest } = fit(schema);
      const accepted = (path: string): unknown[] =>
        ['a', 'ab', 5, null, { city: 'Oslo' }].filter((value) =>
          declared.find((field) => field.path.join('.') === path)!.accepts(value),
        );
      assert.deepEqual(['host', 'env', 'place', 'ports.0.speed'].map(accepted), [
        ['ab'],
        ['a', 'ab'],
        [null, { city: 'Oslo' }],
        [5],
      ]);
      const { fields } = valueTypeOf(schema);
      assert.deepEqual(
        [fields!.get('place')!.types, fields!.get('ports')!.items!.fields!.get('speed')!.types],
        [['object', 'null'], ['number']],
      );
      assert.deepEqual(
        ['host', 'note', 'env'].map((name) => fields!.get(name)!.isOptional),
        [false, true, true],
      );
      assert.deepEqual([hidesRules, digest.length], [false, DIGEST_CHARS]);
    });

  it('accept no value that their rule would convert, or for which it throws', () => {
    const [text, link] = fit(
      z.object({ text: z.coerce.string().trim(), link: z.string().refine((url) => new URL(url)) }),
    ).fields;
    assert.deepEqual(['a', ' a', 5, {}].map(text!.accepts), [true, false, false, false]);
    assert.deepEqual(['a:b', 'a'].map(link!.accepts), [true, false]);
  });

  it('are optional behind `preprocess` only if its schema is', () => {
    const [a, b] = [z.string(), z.string().optional()].map((field) => z.preprocess((value) => value, field));
    assert.deepEqual(fieldsOf(z.object({ a, b })), ['a!', 'b']);
  });

  it('obey any branch of a union, and all parts of an intersection', () => {
    const [left, right] = [z.object({ n: z.number().min(1) }), z.object({ n: z.number().max(2) })];
    assert.deepEqual([0, 1, 3, 'a'].map(fit(left.or(right)).fields[0]!.accepts), [true, true, true, false]);
    assert.deepEqual([0, 1, 3].map(fit(left.and(right)).fields[0]!.accepts), [false, true, false]);
  });

  it('end where a recursive schema repeats itself', () => {
    const Tree: z3.ZodType = z3.lazy(() => z3.object({ kids: z3.array(Tree) }));
    const VTree: v.GenericSchema = v.object({ kids: v.array(v.lazy(() => VTree)) });
    const ArkTree = scope({ tree: { kids: 'tree[]' } }).export().tree;
    const JsonTree = objectOf({ kids: { items: { $ref: '#' } } }, { required: ['kids'] });
    for (const schema of [Tree, VTree, ArkTree, JsonTree])
      assert.deepEqual([fieldsOf(schema), fit(schema).hidesRules], [['kids!'], false]);
  });

  it('have no default that Zod 3 ignores, or that is behind a reference or in one of several branches', () => {
    const Port = objectOf({ speed: { default: 1 } });
    for (const schema of [
      z3.object({ speed: z3.number().default(1) }).partial(),
      objectOf({ a: { $ref: '#/$defs/Port' }, b: { allOf: [Port] } }, { $defs: { Port } }),
      objectOf({
        a: { anyOf: [Port, { type: 'string' }] },
        b: { anyOf: [{ default: 1 }, { type: 'null' }] },
      }),
    ])
      assert.deepEqual(defaultsOf(schema), []);
  });

  it('have their defaults in each place where TypeBox repeats a named type', () => {
    const Port = Old.Object({ speed: Old.Number({ default: 1 }) }, { $id: 'Port' });
    assert.deepEqual(defaultsOf(Old.Object({ a: Port, b: Port })), ['a.speed=1', 'b.speed=1']);
  });
});

describe('A schema that hides a rule', () => {
  const rule = (): boolean => true;
  const endless = (): z.ZodType => z.object({ next: z.lazy(() => endless()).optional() });
  const unready = (): never => assert.fail('the constant is not initialised yet');
  const HIDING = {
    "Zod's superRefine": z.string().superRefine(() => undefined),
    "Zod Mini's superRefine": mini.string().check(mini.superRefine(() => undefined)),
    "Zod's catch": z.string().catch('a'),
    "Zod's normalize": z.string().normalize('NFD'),
    'an unknown node of Zod': new z.ZodType({ type: 'novel' } as never),
    "Zod 3's refine": z3.string().refine(rule),
    "Zod 3's catch": z3.string().catch('a'),
    "Valibot's rawCheck": v.pipe(v.string(), v.rawCheck(rule)),
    "Valibot's fallback": v.fallback(v.pipe(v.string(), v.trim()), 'a'),
    "Valibot's lazy with an argument": v.lazy((value) => (value ? v.string() : v.null())),
    'an unknown node of Valibot': { ...v.string(), type: 'novel' },
    'a bound function': z.string().refine(rule.bind(null)),
    'a function that builds a schema without end': endless(),
    'a lazy schema that cannot be built yet': v.lazy(unready),
    'a JSON Schema of another library that ajv refuses': {
      '~standard': { jsonSchema: { input: () => objectOf({ a: { $id: 'a', novel: true } }) } },
    },
    'another library': { '~standard': { vendor: 'constructor', validate: (value: unknown) => ({ value }) } },
  };
  for (const [name, schema] of Object.entries(HIDING))
    it(`is recognised by ${name}`, () => assert.equal(fit(schema).hidesRules, true));

  it('still has a digest of its visible rules, and its defaults', () => {
    const schemaOf = (length: number): object =>
      z
        .object({ a: z.string().min(length), b: z.number().default(1), c: endless() })
        .superRefine(rule as never);
    assert.notEqual(digestOf(schemaOf(1)), digestOf(schemaOf(2)));
    assert.deepEqual(defaultsOf(schemaOf(1)), ['b=1']);
  });

  it('is one whose bound is computed from the moment of its start, which leaves the digest equal', () => {
    const boundAt = (time: string) => fit(z.date().max(new Date(`2009-01-09T${time}Z`)));
    const [first, second] = [boundAt('18:00:01.234'), boundAt('18:05:00.567')];
    assert.deepEqual([first.digest, first.hidesRules], [second.digest, true]);
    for (const time of ['00:00:00.000', '23:59:59.999']) assert.equal(boundAt(time).hidesRules, false);
  });
});

describe('The digest of equal rules', () => {
  const isShort = (text: string): boolean => text.length < 3;

  it('stays when messages and annotations are reworded', () => {
    for (const schemaOf of [
      (text: string) =>
        z
          .object({ a: z.string(text).min(1, text).refine(isShort, { message: text, params: { text } }) })
          .describe(text)
          .meta({ title: text }),
      (text: string) =>
        mini.object({ a: mini.string(text).check(mini.describe(text), mini.minLength(1, text)) }),
      (text: string) =>
        z3
          .object({
            a: z3
              .array(z3.string({ message: text }).min(1, text))
              .max(1, text)
              .describe(text),
          })
          .strict(text),
      (text: string) =>
        v.object({ a: v.pipe(v.string(text), v.check(isShort, text), v.description(text)) }, text),
      (text: string) => type({ a: type({ b: 'string' }).describe(text).or(type('number[]').describe('m')) }),
      (text: string) => objectOf({ a: { description: text, 'x-note': text } }),
    ])
      assert.equal(digestOf(schemaOf('a')), digestOf(schemaOf('z')), String(schemaOf));
  });

  it('stays when the schema has been used', () => {
    const Tree: z.ZodType = z.lazy(() => z.object({ kind: z.enum(['a']), kids: z.array(Tree) }));
    const Old3 = z3.object({ kind: z3.enum(['a']), kids: z3.array(z3.string().regex(/a/g)) });
    for (const schema of [Tree, Old3, type({ kind: "'a'", kids: 'string[]' })]) {
      const before = digestOf(schema);
      void schema['~standard'].validate({ kind: 'a', kids: ['a'] });
      assert.equal(digestOf(schema), before);
    }
  });

  it('does not depend on the names and numbers that libraries take from counters', () => {
    for (const schemaOf of [
      () => Old.Recursive((Tree) => Old.Object({ kids: Old.Array(Tree) })),
      () => type({ n: type('number').narrow((n) => n > 0), 'next?': 'this' }),
    ])
      assert.equal(digestOf(schemaOf()), digestOf(schemaOf()));
  });

  it('does not depend on the order of fields, or on whether they share one object', () => {
    const text = z.string();
    assert.equal(
      digestOf(z.object({ a: text, b: text })),
      digestOf(z.object({ b: z.string(), a: z.string() })),
    );
  });
});

describe('The digest of other rules', () => {
  it('differs for the target of a reference, and for the schema to which a recursion returns', () => {
    const schemaOf = (target: string, leaf = 'string'): object =>
      objectOf(
        { a: { $ref: '#/$defs/a' }, b: { $ref: '#/$defs/b' } },
        {
          $defs: {
            a: objectOf({ next: { $ref: '#/$defs/a' } }),
            b: objectOf({ next: { $ref: `#/$defs/${target}` }, leaf: { type: leaf } }),
          },
        },
      );
    assert.equal(new Set([schemaOf('a'), schemaOf('b'), schemaOf('b', 'null')].map(digestOf)).size, 3);
  });

  it('differs if two fields exchange rules that are deep within them', () => {
    const deep = (leaf: z.ZodType): z.ZodType => z.array(z.array(z.array(z.array(leaf))));
    const [text, count] = [deep(z.string()), deep(z.number())];
    assert.notEqual(digestOf(z.object({ a: text, b: count })), digestOf(z.object({ a: count, b: text })));
  });

  it('differs for another `down` of a migration', () => {
    const up = (row: unknown): unknown => row;
    const digests = [up, (row: unknown) => [row]].map(
      (down) => fitOf({}, undefined, [{ up, down }] as never)!.digest,
    );
    assert.notEqual(digests[0], digests[1]);
  });
});
