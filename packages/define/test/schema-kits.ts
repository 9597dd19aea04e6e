/* The parts from which tests build schemas in each supported library. No two parts of a library have the same rules. */
import { Type as Old } from '@sinclair/typebox';
import { type } from 'arktype';
import { Type } from 'typebox';
import * as v from 'valibot';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { z as z3 } from 'zod/v3';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;

/** How a value contains the value of the wrapped schema. An `object` has it in its field `a`. */
export type Container = 'same' | 'object' | 'array' | 'set' | 'map';

export interface Kit {
  /** Returns new schemas in each call. */
  readonly leaves: () => Any[];
  /** The first wrapper of `object` is a plain object with a required field. */
  readonly wrappers: Partial<Record<Container, readonly ((inner: Any) => Any)[]>>;
}

const [EARLY, LATE] = [new Date(1000), new Date(9000)];
const isShort = (value: unknown): boolean => String(value).length < 3;
const isLong = (value: unknown): boolean => String(value).length > 1;
const doubled = (text: string): string => text + text;

export const VALUES: readonly unknown[] = [
  ...['', 'a', 'b', 'Ab', ' a', 'abc', 'a@example.org', '5', 0, 1, 2.5, 7, -1, 1n, 7n, true, false, null],
  ...[new Date(0), new Date(5000), new Date(10_000)],
];

/** Zod 3 has these methods too. */
const zodLeaves = (zod: Any): Any[] => [
  ...[zod.string(), zod.number(), zod.bigint(), zod.date(), zod.boolean(), zod.null(), zod.unknown()],
  ...[zod.string().min(1), zod.string().min(2), zod.string().max(1), zod.string().email()],
  ...[zod.string().regex(/a/), zod.string().regex(/a/i), zod.string().startsWith('a')],
  ...[zod.string().trim(), zod.string().toLowerCase(), zod.string().toUpperCase(), zod.coerce.string()],
  ...[zod.string().transform(doubled), zod.string().transform(String), zod.preprocess(String, zod.string())],
  ...[zod.string().pipe(zod.string().min(2)), zod.string().pipe(zod.string().min(3))],
  ...[zod.number().int(), zod.number().gt(1), zod.number().gte(1), zod.number().multipleOf(7)],
  ...[zod.bigint().min(1n), zod.bigint().min(2n), zod.date().min(EARLY), zod.date().min(LATE)],
  ...[zod.date().max(LATE), zod.enum(['a', 'b']), zod.enum(['a', 'abc']), zod.literal(1), zod.literal(1n)],
  ...[zod.literal('5'), zod.number().default(1)],
];

const zodWrappers = (zod: Any): Required<Kit['wrappers']> => ({
  same: [
    (inner) => inner.nullable(),
    (inner) => inner.optional(),
    (inner) => zod.lazy(() => inner),
    (inner) => zod.union([inner, zod.boolean()]),
    (inner) => zod.union([inner, zod.bigint()]),
    (inner) => zod.unknown().pipe(inner),
  ],
  object: [
    (a) => zod.object({ a }),
    (a) => zod.object({ a }).strict(),
    (b) => zod.object({ b }),
    (a) => zod.object({ a, b: zod.string() }),
    (a) => zod.object({ a, b: zod.string().optional() }),
    (a) => zod.object({ a, b: zod.string().default('x') }),
    (a) => zod.object({ a, b: zod.string().default(() => crypto.randomUUID()) }),
    (a) => zod.object({}).catchall(a),
    (a) => zod.record(zod.string(), a),
    (a) => zod.record(zod.string().min(2), a),
    (a) => zod.intersection(zod.object({ a }), zod.object({ b: zod.string() })),
  ],
  array: [
    (item) => zod.array(item),
    (item) => zod.array(item).min(2),
    (item) => zod.tuple([item]),
    (item) => zod.tuple([item, item]),
    (item) => zod.tuple([]).rest(item),
  ],
  set: [(item) => zod.set(item), (item) => zod.set(item).min(2)],
  map: [(item) => zod.map(zod.string(), item), (item) => zod.map(zod.number(), item)],
});

const miniString = (...checks: Any[]): Any => mini.string().check(...checks);
const vString = (action: Any): Any => v.pipe(v.string(), action);
const objectOf = (properties: object, rules = {}): object => ({ type: 'object', properties, ...rules });

/** Both packages of TypeBox have these functions. */
const typeBox = (T: Any, ...further: (() => Any)[]): Kit => ({
  leaves: () => [
    ...[
      T.String(),
      T.Number(),
      T.Integer(),
      T.Boolean(),
      T.Null(),
      T.Unknown(),
      T.Literal('a'),
      T.Literal(1),
    ],
    ...[T.String({ minLength: 2 }), T.String({ pattern: 'a' }), T.String({ format: 'email' })],
    ...[T.Number({ minimum: 1 }), T.Number({ minimum: 2 }), ...further.map((leaf) => leaf())],
  ],
  wrappers: {
    same: [(inner) => T.Union([inner, T.Null()]), (inner) => T.Union([inner, T.Boolean()])],
    object: [
      (a) => T.Object({ a }),
      (a) => T.Object({ a }, { additionalProperties: false }),
      (a) => T.Object({ a, b: T.String() }),
      (a) => T.Object({ a, b: T.Optional(T.String()) }),
      (a) => T.Object({ a, b: T.String({ default: 'x' }) }),
      (a) => T.Record(T.String(), a),
      (a) => T.Intersect([T.Object({ a }), T.Object({ b: T.String() })]),
    ],
    array: [(item) => T.Array(item), (item) => T.Array(item, { minItems: 2 })],
  },
});

export const KITS: Readonly<Record<string, Kit>> = {
  'Zod 4': {
    leaves: () => [
      ...zodLeaves(z),
      ...[z.email(), z.email().toLowerCase(), z.templateLiteral(['a', z.string()]), z.custom(isShort)],
      ...[z.string().refine(isShort), z.string().refine(isLong), z.string().overwrite(doubled)],
      ...[z.instanceof(Date), z.instanceof(Map), z.stringFormat('f', /a/), z.stringFormat('f', /b/)],
    ],
    wrappers: zodWrappers(z),
  },
  'Zod 3': { leaves: () => zodLeaves(z3), wrappers: zodWrappers(z3) },
  'Zod Mini': {
    leaves: () => [
      ...[mini.string(), mini.number(), mini.int(), mini.bigint(), mini.date(), mini.email()],
      ...[mini.minLength(1), mini.minLength(2), mini.trim(), mini.toLowerCase()].map((one) =>
        miniString(one),
      ),
      ...[miniString(mini.refine(isShort)), miniString(mini.refine(isLong)), mini.enum(['a', 'b'])],
      ...[EARLY, LATE].map((bound) => mini.date().check(mini.gte(bound))),
      ...[1n, 2n].map((bound) => mini.bigint().check(mini.gte(bound))),
    ],
    wrappers: {
      same: [mini.nullable, mini.optional, (inner) => mini.pipe(mini.unknown(), inner)],
      object: [
        (a) => mini.object({ a }),
        (a) => mini.strictObject({ a }),
        (a) => mini.object({ a, b: mini.string() }),
        (a) => mini.object({ a, b: mini._default(mini.string(), 'x') }),
        (a) => mini.record(mini.string(), a),
      ],
      array: [(item) => mini.array(item), (item) => mini.tuple([item, item])],
      set: [(item) => mini.set(item)],
      map: [(item) => mini.map(mini.string(), item), (item) => mini.map(mini.number(), item)],
    },
  },
  Valibot: {
    leaves: () => [
      ...[
        v.string(),
        v.number(),
        v.bigint(),
        v.date(),
        v.boolean(),
        v.null(),
        v.unknown(),
        v.custom(isShort),
      ],
      ...[v.minLength(1), v.minLength(2), v.maxLength(1), v.email(), v.regex(/a/), v.regex(/a/i)].map(
        vString,
      ),
      ...[v.trim(), v.toLowerCase(), v.transform(doubled), v.check(isShort), v.check(isLong)].map(vString),
      ...[EARLY, LATE].map((bound) => v.pipe(v.date(), v.minValue(bound))),
      ...[1n, 2n].map((bound) => v.pipe(v.bigint(), v.minValue(bound))),
      ...[v.picklist(['a', 'b']), v.picklist(['a']), v.literal(1), v.literal(1n), v.instance(Date)],
      ...[v.instance(Map), v.optional(v.number(), 1), v.nullable(v.number()), v.nullable(v.number(), 1)],
    ],
    wrappers: {
      same: [
        (inner) => v.nullable(inner),
        (inner) => v.optional(inner),
        (inner) => v.lazy(() => inner),
        (inner) => v.union([inner, v.boolean()]),
        (inner) => v.pipe(v.unknown(), inner),
        (inner) =>
          v.pipe(
            inner,
            v.check((value) => value !== 'a'),
          ),
      ],
      object: [
        (a) => v.object({ a }),
        (a) => v.strictObject({ a }),
        (a) => v.looseObject({ a }),
        (a) => v.object({ a, b: v.string() }),
        (a) => v.object({ a, b: v.optional(v.string()) }),
        (a) => v.object({ a, b: v.optional(v.string(), 'x') }),
        (a) => v.objectWithRest({}, a),
        (a) => v.record(v.string(), a),
        (a) => v.intersect([v.object({ a }), v.object({ b: v.string() })]),
      ],
      array: [(item) => v.array(item), (item) => v.tuple([item]), (item) => v.strictTuple([item, item])],
      set: [(item) => v.set(item), (item) => v.pipe(v.set(item), v.minSize(2))],
      map: [(item) => v.map(v.string(), item), (item) => v.map(v.number(), item)],
    },
  },
  ArkType: {
    leaves: () =>
      [
        ...['string', 'number', 'bigint', 'Date', 'boolean', 'true', 'null', 'unknown', 'string > 1'],
        ...['string > 2', '/a/', '/b/', 'string.email', 'string.trim', 'string.lower', 'number.integer'],
        ...[
          'number > 1',
          'number >= 1',
          'number % 7',
          'Date > 1000',
          'Date > 9000',
          'Date < 9000',
          '1',
          '1n',
        ],
        ...["'a' | 'b'", "'a' | 'abc'", 'Set', 'Map'],
        ...[type('string').narrow(isShort), type('string').narrow(isLong), type('string').pipe(doubled)],
      ].map((definition) => type.raw(definition)),
    wrappers: {
      same: [
        (inner) => inner.narrow((value: unknown) => value !== 'a'),
        (inner) => inner.pipe((x: unknown) => x),
      ],
      object: [
        (a) => type.raw({ a }),
        (a) => type.raw({ a, '+': 'reject' }),
        (a) => type.raw({ 'a?': a }),
        (a) => type.raw({ a, b: 'string' }),
        (a) => type.raw({ a, b: 'string = "x"' }),
        (a) => type.raw({ a }).or('null'),
        (a) => type.raw({ '[string]': a }),
      ],
      array: [(item) => item.array(), (item) => item.array().atLeastLength(2), (item) => type.raw([item])],
    },
  },
  TypeBox: typeBox(
    Type,
    () => Type.Refine(Type.String(), isShort),
    () => Type.Refine(Type.String(), isLong),
  ),
  '@sinclair/typebox': typeBox(Old),
  'JSON Schema': {
    leaves: () => [
      ...['string', 'number', 'integer', 'boolean', ['string', 'null']].map((name) => ({ type: name })),
      ...[{}, { const: 'a' }, { const: 1 }, { enum: ['a', 'b'] }, { not: { const: 'a' } }, { minimum: 1 }],
      ...[{ exclusiveMinimum: 1 }, { maxLength: 1 }, { pattern: 'a' }, { type: 'string', nullable: true }],
      ...[
        { const: { title: 'a' } },
        { const: { title: 'b' } },
        { const: { default: 1 } },
        { const: { default: 2 } },
      ],
    ],
    wrappers: {
      same: [
        (inner) => ({ anyOf: [inner, { type: 'null' }] }),
        (inner) => ({ oneOf: [inner, { type: 'string' }] }),
        (inner) => ({ allOf: [inner, { maxLength: 1 }] }),
        (inner) => ({ if: { type: 'boolean' }, else: inner }),
      ],
      object: [
        (a) => objectOf({ a }, { required: ['a'] }),
        (a) => objectOf({ a }),
        (a) => objectOf({ a, b: {} }, { required: ['b'] }),
        (a) => objectOf({ a, b: { default: 'x' } }, { required: ['b'] }),
        (a) => objectOf({ a }, { dependentRequired: { a: ['b'] } }),
        (a) => objectOf({}, { additionalProperties: a }),
        (a) => objectOf({}, { patternProperties: { '^a': a } }),
        (a) => objectOf({}, { patternProperties: { '^b': a }, minProperties: 2 }),
      ],
      array: [(items) => ({ items }), (items) => ({ items, minItems: 2 }), (contains) => ({ contains })],
    },
  },
};
