import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { resultCheck } from '../dist/definition/schemas.js';
import { writeValue } from '../dist/wire/values.js';
import { started } from './defined-engines.js';
import { database } from './one-table.js';

type Fields = Record<string, unknown>;

const ADA = { name: 'Ada', passwordHash: 'x' };
const withoutHash = (row: unknown): unknown => (delete (row as Fields)['passwordHash'], row);

describe('a schema that changes its argument in place', () => {
  const DELETING = {
    ArkType: type({ '+': 'delete', name: 'string' }).or('undefined'),
    Valibot: v.pipe(v.unknown(), v.transform(withoutHash)),
    Zod: z.preprocess(withoutHash, z.object({ name: z.string() })),
  };
  for (const [library, schema] of Object.entries(DELETING))
    it(`hides a field from an end user, and leaves it in the row that a command returns (${library})`, async () => {
      const probe = { ...ADA };
      void schema['~standard'].validate(probe);
      assert.deepEqual(probe, { name: 'Ada' });

      const people = defineEngine({
        name: 'people',
        tables: { rows: table<typeof ADA>() },
        expose: { calls: ['me'] },
        returns: { me: schema, add: schema },
        commands: {
          add: ({ rows }, row: typeof ADA) => (rows.set('ada', row), row),
          me: ({ rows }) => rows.get('ada'),
        },
        queries: { stored: ({ rows }) => rows.get('ada') },
      });
      const program = (await started([people], { nodes: 1 })).use(people, 1);
      assert.deepEqual(await program.add(ADA), ADA);
      assert.deepEqual(await program.withOptions({ auth: { id: 'ada' } }).me(), { name: 'Ada' });
      assert.deepEqual([await program.me(), await program.stored()], [ADA, ADA]);
    });

  const toNumber = (row: unknown): unknown =>
    Object.assign(row as Fields, { n: Number((row as Fields)['n']) });
  const CONVERTING = {
    Valibot: v.pipe(v.unknown(), v.transform(toNumber), v.object({ n: v.number() })),
    Zod: z.preprocess(toNumber, z.object({ n: z.number() })),
  };
  for (const [library, schema] of Object.entries(CONVERTING))
    it(`does not let a text pass for a number in a table (${library})`, () => {
      const run = database<Fields>(undefined, table(schema));
      assert.throws(() => run((rows) => rows.set('a', { n: '5' })), /\/n would be converted/);
      run((rows) => rows.set('b', { n: 5 }));
      assert.deepEqual(
        run((rows) => [...rows]),
        [['b', { n: 5 }]],
      );
    });

  const everyType = () => ({
    list: [{ n: 1 }],
    map: new Map([[{ n: 1 }, { n: 1 }]]),
    set: new Set([{ n: 1 }]),
    date: new Date(5),
    bytes: Uint8Array.of(1),
    buffer: Buffer.of(1),
    bare: Object.assign(Object.create(null) as { n: number }, { n: 1 }),
  });
  const CHANGES: readonly ((value: ReturnType<typeof everyType>) => unknown)[] = [
    ({ list }) => list[0]!.n++,
    ({ list }) => list.pop(),
    ({ map }) => map.forEach((item) => item.n++),
    ({ map }) => map.forEach((_, key) => key.n++),
    ({ set }) => set.forEach((item) => item.n++),
    ({ set }) => set.clear(),
    ({ date }) => date.setTime(6),
    ({ bytes }) => bytes.fill(2),
    ({ buffer }) => buffer.fill(2),
    ({ bare }) => bare.n++,
  ];

  it('reaches no part of a result, and cannot change any part of a row unnoticed', () => {
    for (const change of CHANGES) {
      const schema = z.custom<ReturnType<typeof everyType>>().transform((value) => (change(value), value));
      const result = everyType();
      assert.notDeepEqual(resultCheck(schema, true)(result, true), result);
      assert.deepEqual(result, everyType());
      const run = database<Fields>(undefined, table(schema));
      assert.throws(() => run((rows) => rows.set('a', everyType())), /is invalid/, String(change));
    }
  });

  it('is not suspected where a schema leaves a row of any type as it is', () => {
    const row = { ...everyType(), never: new Date(NaN), none: null, names: new Map([['a', null]]) };
    for (const schema of [z.any(), type('object')])
      database<Fields>(undefined, table<Fields>(schema as never))((rows) => rows.set('a', row));
  });

  it('receives a field named __proto__ as a field, and a value of any depth', () => {
    const check = resultCheck(z.unknown(), true);
    const odd: unknown = JSON.parse('{"__proto__":{"isAdmin":true}}');
    assert.deepEqual(check(odd, true), odd);
    let deep: unknown = [];
    for (let depth = 0; depth < 50_000; depth++) deep = [deep];
    assert.throws(() => writeValue(check(deep, true)), /more than 100 levels deep/);
  });

  it('may still remove a cycle from a result, and convert an instance of a class', () => {
    const result: Fields = { url: new URL('https://example.org/') };
    result['self'] = result;
    const check = resultCheck(z.object({ url: z.instanceof(URL).transform(String) }), true);
    assert.deepEqual(check(result, true), { url: 'https://example.org/' });
  });
});
