import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { Kind, Type as OldType } from '@sinclair/typebox';
import { type } from 'arktype';
import { Type } from 'typebox';
import * as v from 'valibot';
import * as yup from 'yup';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { fitOf } from '../dist/definition/row-fit.js';
import { argumentCheck, resultCheck } from '../dist/definition/schemas.js';
import { started } from './defined-engines.js';
import { database } from './one-table.js';

const ADA = { name: 'Ada', passwordHash: 'x' };

function thrownBy(run: () => unknown): string | undefined {
  try {
    return void run();
  } catch (error) {
    return (error as Error).message;
  }
}

function tableOf(schema: object): (row: unknown) => string | undefined {
  const run = database<unknown>(undefined, table(schema as { type: unknown }));
  return (row) => thrownBy(() => run((rows) => rows.set('a', row)))?.replace(/^.*? is invalid: /, '');
}

function argumentOf(schema: object): (value: unknown) => string | undefined {
  const check = argumentCheck([schema]);
  return (value) => thrownBy(() => check([value], true))?.replace('argument 1: ', '');
}

/** Returns why a schema refuses a value, which must be the same for an argument and for a row. */
function faultsOf(schema: object): (value: unknown) => string | undefined {
  const [asArgument, asRow] = [argumentOf(schema), tableOf(schema)];
  return (value) => {
    const fault = asArgument(value);
    assert.equal(asRow(value), fault);
    return fault;
  };
}

const Positive = Type.Refine(
  Type.Number(),
  (n) => n > 0,
  () => 'must be above 0',
);

describe('a refinement of TypeBox', () => {
  it('is enforced wherever it stands', () => {
    const places: [object, (n: number) => unknown, string][] = [
      [Positive, (n) => n, ''],
      [Type.Object({ n: Type.Optional(Positive) }), (n) => ({ n }), '/n '],
      [Type.Tuple([Positive]), (n) => [n], '/0 '],
      [Type.Record(Type.String(), Type.Union([Type.Null(), Positive])), (n) => ({ n }), '/n '],
      [Type.Cyclic({ N: Type.Union([Type.Array(Type.Ref('N')), Positive]) }, 'N'), (n) => [[n]], '/0/0 '],
    ];
    for (const [schema, around, path] of places) {
      assert.deepEqual([5, -5].map(around).map(faultsOf(schema)), [undefined, `${path}must be above 0`]);
      const check = resultCheck(schema, true);
      assert.deepEqual(check(around(5), true), around(5));
      assert.throws(() => check(around(-5), false), /must be above 0/);
    }
  });

  it('runs after the other rules and the refinements inside it', () => {
    const Even = Type.Refine(Positive, (n) => (assert.ok(n > 0), n % 2 === 0));
    assert.deepEqual(['2', -2, 1, 2].map(faultsOf(Even)), [
      'must be number',
      'must be above 0',
      'Refine Error',
      undefined,
    ]);
  });

  it('receives a Date as a Date, also in a result whose other dates are declared as text', () => {
    const When = Type.Refine(Type.Unsafe<Date>({}), (at) => at instanceof Date);
    assert.deepEqual([new Date(5), '1970'].map(faultsOf(When)), [undefined, 'Refine Error']);
    const check = resultCheck(Type.Object({ text: Type.String(), 'a/b': Type.Array(When) }), true);
    const result = { text: new Date(5), 'a/b': new Set([new Date(6)]) };
    assert.deepEqual(check(result, true), result);
    assert.throws(() => check({ ...result, 'a/b': ['1970'] }, true), /a\/b\/0 Refine Error/);
  });

  it('decides which branch of a union declares the fields of a result', () => {
    const Own = Type.Object({ name: Type.String(), passwordHash: Type.String() });
    const branches = [Type.Refine(Own, ({ name }) => name === 'Eve'), Type.Object({ name: Type.String() })];
    const eve = { ...ADA, name: 'Eve' };
    const check = resultCheck(Type.Array(Type.Union(branches)), true);
    assert.deepEqual(check([ADA, eve], true), [{ name: 'Ada' }, eve]);
  });

  it('makes the stored rows be checked again when it changes', () => {
    const digestOf = (check: (n: number) => boolean): string =>
      fitOf(Type.Object({ n: Type.Refine(Type.Number(), check) }), undefined, [])!.digest;
    assert.equal(
      digestOf((n) => n > 0),
      digestOf((n) => n > 0),
    );
    assert.notEqual(
      digestOf((n) => n > 0),
      digestOf((n) => n > 1),
    );
  });

  it('cannot change a result, and does not pass by returning a promise', () => {
    const list = [2, 1];
    const Sorting = Type.Refine(Type.Array(Type.Number()), (given) => given.sort()[0] === 1);
    assert.deepEqual(resultCheck(Sorting, true)(list, false), [2, 1]);
    const Waiting = Type.Refine(Type.Number(), () => Promise.resolve(false) as never);
    assert.equal(faultsOf(Waiting)(1), 'its schema is asynchronous');
  });

  it('refuses a value if it returns nothing', () => {
    const Silent = Type.Refine(Type.Number(), (n) => (n > 0 || undefined) as boolean);
    assert.deepEqual([1, -1].map(faultsOf(Silent)), [undefined, 'Refine Error']);
  });

  it('is refused when it is defined if it has a form that cannot be checked', () => {
    const known = { check: () => true, error: () => '' };
    const refined = (...refinements: object[]): object =>
      Object.defineProperty({ type: 'number' }, '~refine', { value: refinements });
    assert.equal(argumentOf(refined(known))(1), undefined);
    for (const other of [
      { callback: known.check, error: known.error },
      { check: known.check, message: '' },
    ])
      assert.throws(() => argumentOf(refined(known, other)), /update TypeBox/);
  });
});

describe('a JSON Schema', () => {
  it('is refused if it has a rule that cannot be enforced', () => {
    assert.throws(() => argumentOf({ $async: true, type: 'number' }), /remove "\$async"/);
    const Custom = OldType.Unsafe({ [Kind]: 'Prime', type: 'number' });
    assert.throws(() => argumentOf(OldType.Array(Custom)), /only TypeBox can check its kind Prime/);
    const Colour = OldType.Unsafe({ [Kind]: 'UnionEnum', enum: ['red'] });
    assert.deepEqual(['red', 'rot'].map(argumentOf(Colour)).map(Boolean), [false, true]);
  });

  it('is refused if it has a custom kind whose name only resembles a built-in one, or a class of its own', () => {
    for (const kind of ['BigNumber', 'NumberText'])
      assert.throws(() => argumentOf(OldType.Unsafe({ [Kind]: kind })), /only TypeBox can check/);
    assert.throws(() => argumentOf({ '~kind': 'Base' }), /only TypeBox can check its kind Base/);
  });

  it('may have null, an object or a Date as a constant', () => {
    for (const value of [null, { a: 1 }, new Date(5)]) {
      const faultOf = argumentOf({ type: 'object', properties: { at: { const: value } } });
      assert.deepEqual([{ at: structuredClone(value) }, {}, { at: { a: 2 } }].map(faultOf).map(Boolean), [
        false,
        false,
        true,
      ]);
    }
  });

  it('may omit an optional field that has a constant', () => {
    const faultOf = faultsOf({ type: 'object', properties: { kind: { const: 'a' } } });
    assert.deepEqual([{}, { kind: 'a' }, { kind: 'b' }].map(faultOf).map(Boolean), [false, false, true]);
  });

  it('gives its default only to a missing argument, as a new copy in each call', () => {
    const check = argumentCheck([{ type: 'array', default: [1] }]);
    (check([undefined], true)[0] as number[]).push(2);
    assert.deepEqual([check([undefined], true), check([[3]], true)], [[[1]], [[3]]]);
    assert.throws(() => check([null], true), /must be array/);
    assert.equal(argumentOf({ type: 'array' })(undefined), 'must be array');
  });

  it('may be true, which accepts any argument and any row', () => {
    assert.deepEqual(argumentCheck([true])([ADA], true), [ADA]);
    assert.equal(tableOf(true as never)(ADA), undefined);
  });

  it('may be of each kind of TypeBox that JSON Schema can express', () => {
    const T = OldType;
    const Small = T.Object({ a: T.Literal(1) });
    argumentOf(
      T.Union([
        ...[T.Any(), T.Unknown(), T.Never(), T.Null(), T.Boolean(), T.Integer(), T.Number(), T.String()],
        ...[T.Not(Small), T.Intersect([Small, Small]), T.Tuple([Small]), T.Record(T.String(), Small)],
        ...[T.Enum({ a: 'a' }), T.TemplateLiteral('a${number}'), T.Unsafe({}), T.Partial(Small)],
        T.Module({ A: T.Array(T.Ref('A')) }).Import('A'),
        T.Transform(T.String()).Decode(Number).Encode(String),
      ]),
    );
  });

  it('accepts only a plain object as an object', () => {
    const faultOf = faultsOf({ type: 'object', properties: { a: { type: ['object', 'null'] } } });
    for (const a of [new Map([['b', 1]]), new Set(), new Date(5), Buffer.of(1), Uint8Array.of(1)])
      assert.deepEqual([faultOf(a), faultOf({ a })], ['must be object', '/a must be object']);
    for (const a of [{}, Object.create(null) as object, null]) assert.equal(faultOf({ a }), undefined);
    assert.equal(faultsOf({ type: 'object', properties: { a: {} } })({ a: new Date(5) }), undefined);
  });

  it('accepts each decimal multiple, and no other number', () => {
    const ofCents = argumentOf({ multipleOf: 0.01 });
    for (let cents = -3000; cents <= 3000; cents++) {
      assert.equal(ofCents(Number(`${cents}e-2`)), undefined);
      assert.equal(ofCents(Number(`${cents}5e-3`)), 'must be multiple of 0.01');
    }
    const fits = ([value, multipleOf]: number[]): boolean =>
      faultsOf({ type: 'number', multipleOf })(value) === undefined;
    const multiples = [
      [19.99, 0.01],
      [12_345_678_901.23, 0.01],
      [35 * 0.01, 0.01],
      [0.15, 0.05],
      [1e30, 5],
    ];
    const others = [
      [19.990_000_001, 0.01],
      [1e-12, 0.01],
      [0.16, 0.05],
      [2e15, 3],
      [1e20, 3],
      [7, 2],
    ];
    assert.deepEqual([...multiples, ...others].filter(fits), multiples);
  });

  it('may be a recursive type of TypeBox, alone or in several places', () => {
    const tree = (name: unknown) => ({ name: 'a', children: [{ name, children: [] }] });
    for (const Tree of [
      OldType.Recursive((Self) => OldType.Object({ name: OldType.String(), children: OldType.Array(Self) })),
      Type.Cyclic(
        { Tree: Type.Object({ name: Type.String(), children: Type.Array(Type.Ref('Tree')) }) },
        'Tree',
      ),
    ]) {
      assert.deepEqual(['b', 1].map(tree).map(faultsOf(Tree)), [
        undefined,
        '/children/0/name must be string',
      ]);
      const Pair = { type: 'object', properties: { left: Tree, right: Tree } };
      assert.equal(faultsOf(Pair)({ left: tree('b'), right: tree('b') }), undefined);
      assert.equal(faultsOf(Pair)({ right: tree(1) }), '/right/children/0/name must be string');
      const right = { name: 'a', children: [{ ...ADA, children: [] }] };
      assert.deepEqual(resultCheck(Pair, true)({ right }, true), { right: tree('Ada') });
    }
  });

  it('may have the same $id as another schema, but not as a different part of itself', () => {
    const listOf = (item: string) => ({ $id: 'List', type: ['array', item], items: { $ref: 'List' } });
    const [numbers, texts] = [argumentOf(listOf('number')), argumentOf(listOf('string'))];
    assert.deepEqual(
      [numbers([[1]]), texts([['a']]), texts([1])],
      [undefined, undefined, '/0 must be array,string'],
    );
    const parts = OldType.Tuple([OldType.Number({ $id: 'A' }), OldType.String({ $id: 'A' })]);
    assert.throws(() => argumentOf(parts), /more than one schema/);
    assert.throws(() => argumentOf({ $id: 'A', minimum: 'one' }), /minimum must be number/);
  });

  it('of a table admits no key outside the pattern of a record, and any field of an open object', () => {
    for (const schema of [
      Type.Record(Type.Number(), Type.Number()),
      OldType.Record(OldType.Number(), OldType.Number()),
    ]) {
      assert.deepEqual([{ 1: 1 }, { a: ADA }].map(tableOf(schema)), [
        undefined,
        '/a is unknown to the schema',
      ]);
      assert.deepEqual(resultCheck(schema, true)({ 1: 1, a: ADA }, true), { 1: 1 });
    }
    // oxlint-disable-next-line unicorn/no-thenable
    const rule = { if: { properties: { kind: { const: 'a' } } }, then: { properties: { n: Positive } } };
    const row = { kind: 'a', n: 1 };
    assert.equal(
      tableOf({ type: 'object', additionalProperties: true, ...rule })({ ...row, b: 1 }),
      undefined,
    );
    const closed = tableOf({ type: 'object', properties: {}, ...rule });
    assert.deepEqual([row, { ...row, b: 1 }].map(closed), [undefined, '/b is unknown to the schema']);
  });
});

describe('the schemas of a call in the journal of a state', () => {
  it('apply only the rules under which it was accepted', () => {
    const args = [-5, new Date(5)];
    assert.deepEqual(argumentCheck([Positive, { type: 'object' }])(args, false, 'replica'), args);
  });
});

describe('the schema of a table that admits no row', () => {
  it('is refused when it is defined if it is asynchronous', () => {
    assert.throws(
      () => tableOf(yup.object({ a: yup.string() })),
      /table rows: .*yup validates it asynchronously/,
    );
    assert.throws(() => tableOf(v.objectAsync({})), /valibot validates it asynchronously/);
  });

  it('is refused when it is defined if it is known to convert a required field', () => {
    const At = z.codec(z.iso.datetime(), z.date(), { decode: (text) => new Date(text), encode: String });
    for (const [schema, conversion] of [
      [z.object({ a: z.object({ at: At }) }), '/a/at from string to date'],
      [z.object({ a: z.string().transform(Number).pipe(z.int()) }), '/a from string to number'],
      [z.stringbool(), 'the row from string to boolean'],
      [type({ a: 'string.numeric.parse' }), '/a from string to number'],
      [type({ a: 'string.date.parse' }), '/a from string to date'],
    ] as const)
      assert.throws(
        () => tableOf(schema),
        new RegExp(`it converts ${conversion}, but a table converts nothing`),
      );
  });

  it('is refused when it is defined if it converts each branch of a union, but not if one is unknown', () => {
    const numberFrom = (other: z.ZodType) =>
      z.object({
        a: z
          .union([z.string().min(1), other])
          .transform(Number)
          .pipe(z.number()),
      });
    assert.throws(
      () => tableOf(numberFrom(z.array(z.string()))),
      /converts \/a from string or array to number/,
    );
    assert.equal(tableOf(numberFrom(z.custom()))({ a: 5 }), undefined);
  });

  it('is not confused with a schema that accepts any type, or requires fields without describing them', () => {
    const toText = (from: z.ZodType<number>) => from.transform(String).pipe(z.string());
    for (const [schema, row] of [
      [z.unknown().pipe(z.number()), 5],
      [toText(z.number().catch(5)), '5'],
      [toText(z.preprocess(Number, z.number())), '5'],
      [z.record(z.enum(['a']), z.number()), { a: 5 }],
    ] as const)
      assert.equal(tableOf(schema)(row), undefined);
  });

  it('blames a transform only if that can return another type than it accepts', () => {
    const numberOrText = (text: string): number | string => Number(text) || text;
    const widening = z
      .string()
      .transform(numberOrText)
      .pipe(z.union([z.number(), z.string()]));
    assert.match(tableOf(z.object({ a: widening }))({ a: 5 })!, /The schema transforms this value/);
    for (const schema of [
      z.object({ a: z.string().trim() }),
      v.object({ a: v.pipe(v.string(), v.trim(), v.minLength(1)) }),
    ])
      assert.doesNotMatch(tableOf(schema)({ a: 5 })!, /transforms/);
  });

  it('otherwise names its transform, for a row of either type', () => {
    for (const schema of [
      z.object({ a: z.array(z.string().transform(Number)) }),
      v.object({ a: v.array(v.optional(v.pipe(v.string(), v.transform(Number)))) }),
      type({ a: type('string').pipe(Number).array() }),
    ]) {
      assert.match(tableOf(schema)({ a: [5] })!, /^\/a\/0 .*\. The schema transforms this value/);
      assert.match(tableOf(schema)({ a: ['5'] })!, /^\/a\/0 would be converted/);
      assert.doesNotMatch(tableOf(schema)({ a: 5 })!, /transforms/);
    }
  });

  it('is not confused with a schema whose conversions leave some rows as they are', () => {
    const toText = (from: z.ZodType<number>) => from.transform(String).pipe(z.string());
    const parsed = z.string().transform(Number).pipe(z.number());
    for (const [a, value] of [
      [z.string().transform((text) => text.trim()), 'a'],
      [z.coerce.date(), new Date(5)],
      [z.date(), new Date(5)],
      [z.bigint(), 5n],
      [z.number().pipe(z.int()), 5],
      [toText(z.coerce.number()), '5'],
      [toText(z.number().catch(5)), '5'],
      [toText(z.preprocess(Number, z.number())), '5'],
      [z.union([z.number(), parsed]), 5],
      [parsed.nullable(), null],
      [parsed.optional(), undefined],
      [z.array(parsed), []],
    ] as const)
      assert.equal(tableOf(z.object({ a }))({ a: value }), undefined);
    assert.equal(tableOf(type({ a: 'string.trim', b: 'Date' }))({ a: 'a', b: new Date(5) }), undefined);
  });
});

describe('the error of a schema', () => {
  it('names a field that the schema does not allow', () => {
    for (const keyword of ['additionalProperties', 'unevaluatedProperties']) {
      const faultOf = faultsOf({ type: 'array', items: { properties: { name: true }, [keyword]: false } });
      assert.equal(faultOf([ADA]), '/0/passwordHash is unknown to the schema');
    }
    assert.match(
      argumentOf({ propertyNames: { maxLength: 4 } })(ADA)!,
      /^\/passwordHash has a name that must/,
    );
  });

  const [Cash, Card] = [
    Type.Object({ amount: Type.Number(), kind: Type.Literal('cash') }),
    Type.Object({ last4: Type.String(), kind: Type.Literal('card') }),
  ];
  const UNIONS = {
    TypeBox: Type.Object({ by: Type.Union([Type.Null(), Cash, Card]) }),
    'oneOf with references': {
      properties: { by: { oneOf: [{ type: 'null' }, { $ref: '#/$defs/Cash' }, { $ref: '#/$defs/Card' }] } },
      $defs: { Cash, Card },
    },
    'anyOf with lists of one constant': Type.Object({
      by: Type.Union([
        Type.Null(),
        Type.Object({ amount: Type.Number(), kind: Type.Enum(['cash']) }),
        Type.Object({ last4: Type.String(), kind: Type.Enum(['card']) }),
      ]),
    }),
    Valibot: v.object({
      by: v.union([
        v.null(),
        v.object({ amount: v.number(), kind: v.literal('cash') }),
        v.object({ last4: v.string(), kind: v.literal('card') }),
      ]),
    }),
    Zod: z.object({
      by: z.union([
        z.null(),
        z.object({ amount: z.number(), kind: z.literal('cash') }),
        z.object({ last4: z.string(), kind: z.literal('card') }),
      ]),
    }),
  };
  for (const [library, schema] of Object.entries(UNIONS))
    it(`is that of the closest branch of a union (${library})`, () => {
      const faultOf = (by: unknown): string => faultsOf(schema)({ by }) ?? 'none';
      assert.match(faultOf({ kind: 'card', last4: 1, amount: 'x' }), /^\/by\/last4 .*string/);
      assert.match(faultOf({ kind: 'card' }), /^\/by.*last4/);
      assert.match(faultOf({ kind: 'cash' }), /^\/by.*amount/);
      assert.equal(faultOf({ kind: 'cheque' }), '/by/kind must be "cash" or "card"');
      assert.match(faultOf(5), /^\/by must be null or object$/i);
      assert.equal(faultOf({ kind: 'card', last4: '1' }), 'none');
    });

  it("keeps ArkType's own choice of the closest branch", () => {
    const schema = type({ kind: "'cash'", amount: 'number' }).or({ kind: "'card'", last4: 'string' });
    assert.match(faultsOf(schema)({ kind: 'card', last4: 1 })!, /^\/last4 .*must be a string/);
  });

  it('finds the closest branch by the fields of the value if no constant tells the branches apart', () => {
    const text = Type.String();
    const faultOf = faultsOf(
      Type.Union([Type.Object({ phone: text }), Type.Object({ street: text, city: text })]),
    );
    assert.equal(faultOf({ street: 'a' }), "must have required property 'city'");
    assert.equal(faultOf({ street: 'a', city: 1 }), '/city must be string');
  });

  it('says so if several branches of oneOf match', () => {
    const oneOf = [{ type: 'string' }, { minimum: 1 }, { maximum: 9 }];
    assert.equal(faultsOf({ oneOf })(5), 'must match exactly one schema in oneOf');
  });

  const isJson = (text: string): boolean => JSON.parse(text) !== null;

  it('tells a refinement that throws from an asynchronous one', () => {
    for (const schema of [
      z.string().refine(isJson),
      mini.string().check(mini.refine(isJson)),
      Type.Refine(Type.String(), isJson),
    ]) {
      assert.match(faultsOf(schema)('{')!, /^a refinement or transform of its schema has thrown SyntaxError/);
      assert.equal(faultsOf(schema)('{}'), undefined);
    }
    assert.equal(faultsOf(z.string().refine(() => Promise.resolve(true)))('a'), 'its schema is asynchronous');
  });

  it('shows what a refinement has thrown to a program, but not to an end user', async () => {
    const notes = defineEngine({
      name: 'notes',
      tables: {},
      expose: { calls: ['echo'] },
      schemas: { echo: [z.string().refine(isJson)] },
      commands: { echo: (_, text: string) => text },
    });
    const program = (await started([notes], { nodes: 1 })).use(notes, 1);
    await assert.rejects(program.echo('{'), /has thrown SyntaxError/);
    await assert.rejects(program.withOptions({ auth: { id: 'ada' } }).echo('{'), { message: /has thrown$/ });
  });
});
