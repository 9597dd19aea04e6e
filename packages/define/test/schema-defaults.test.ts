/* oxlint-disable no-restricted-properties -- these tests are about defaults that read the wall clock */
import assert from 'node:assert/strict';
import nodeCrypto, { randomInt } from 'node:crypto';
import { table, type TableType } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { z as z3 } from 'zod/v3';
import { schemasOf } from '../dist/definition/table-schema.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

type Row = Record<string, unknown>;

const tableOf = (schema: object, options = {}): TableType<unknown, unknown> =>
  table(schema as { type: unknown }, options);
const objectOf = (properties: object, rules = {}): object => ({ type: 'object', properties, ...rules });

/** Returns what a table with this schema reads of a row that was stored without one. */
function read(schema: object, stored: unknown = {}): unknown {
  const store = new PagedStore();
  database<unknown>(store, table())((rows) => rows.set('a', stored));
  return database<unknown>(store, tableOf(schema))((rows) => rows.get('a'));
}

describe('A default', () => {
  const Port = objectOf({ speed: { default: 1 } });

  it('completes only plain objects, wherever a stored row has another type than its schema', () => {
    const schema = objectOf({ uplink: Port, ports: { type: 'array', items: Port } });
    for (const other of [null, 5, 'text', new Date(5), new Map()]) {
      assert.deepEqual(read(schema, { uplink: other, ports: other }), { uplink: other, ports: other });
      assert.deepEqual(read(schema, { ports: [other, {}] }), { ports: [other, { speed: 1 }] });
    }
    assert.deepEqual(read(schema, { uplink: [], ports: { 0: {} } }), { uplink: [], ports: { 0: {} } });
  });

  it('fills a field that is undefined or only inherited, but not one that is null', () => {
    const schema = objectOf({ a: { default: 1 }, b: { default: 2 }, valueOf: { default: 3 } });
    assert.deepEqual(read(schema, { a: undefined, b: null }), { a: 1, b: null, valueOf: 3 });
  });

  it('belongs to a field, and not to a whole row, an item of an array or the prototype', () => {
    const list = { type: 'array', items: { default: 1 } };
    assert.deepEqual(read(objectOf({ list }, { default: { list: [] } }), { list: [undefined] }), {
      list: [undefined],
    });
    const odd = JSON.parse('{"__proto__":{"default":{"isAdmin":true}}}') as object;
    assert.deepEqual(read(objectOf(odd)), {});
  });

  it('is stored with a new row if any item of an array lacks it, and leaves the given object as it is', () => {
    const store = new PagedStore();
    const schema = objectOf({ env: { default: 'prod' }, ports: { type: 'array', items: Port } });
    const row = { env: 'test', ports: [{ speed: 10 }, {}] };
    database<Row>(store, tableOf(schema))((rows) => rows.set('a', row));
    assert.deepEqual(row.ports, [{ speed: 10 }, {}]);
    assert.deepEqual(
      database<Row>(store, table())((rows) => rows.get('a')),
      { env: 'test', ports: [{ speed: 10 }, { speed: 1 }] },
    );
  });

  it('counts for exactly those indexes whose fields it can provide', () => {
    const schema = objectOf({
      env: { default: 'prod' },
      'a.b': { default: 1 },
      place: { default: { city: 'Oslo' } },
      uplink: objectOf({ speed: { default: 1 }, name: {} }),
      ports: { items: Port },
      host: {},
    });
    const hasDefault = (index: string | string[], of = schema): boolean | undefined =>
      schemasOf({ rows: tableOf(of, { indexes: [index] }) }, assert.ok)[0]!.indexes[0]!.hasDefault;
    const covered = ['env', ['host', 'env'], 'a.b', 'place.city', 'uplink.speed', 'ports.10.speed'];
    const others = ['host', 'uplink', 'uplink.name', 'ports', 'ports.x1.speed', 'ports.1x.speed'];
    assert.deepEqual(
      [...covered, ...others].filter((index) => hasDefault(index)),
      covered,
    );
    assert.equal(hasDefault('env', true as never), false);
  });

  it('is kept beside one that is random, or that its rule refuses', () => {
    const item = { ok: z.number().default(1), short: z.string().min(3).default('') };
    const zod = z.object({
      id: z.number().default(() => Math.random()),
      list: z.array(z.object(item)),
      inner: z.object(item),
      host: z.string(),
    });
    const vItem = {
      ok: v.optional(v.number(), 1),
      short: v.optional(v.pipe(v.string(), v.minLength(3)), ''),
    };
    const valibot = v.object({
      id: v.optional(v.number(), () => Math.random()),
      list: v.array(v.object(vItem)),
      inner: v.object(vItem),
      host: v.string(),
    });
    for (const schema of [zod, valibot])
      assert.deepEqual(read(schema, { list: [{}], inner: {} }), { list: [{ ok: 1 }], inner: { ok: 1 } });
  });

  it('is kept if only a rule for the whole row refuses a row with nothing else', () => {
    const schema = z.object({ a: z.number().optional(), b: z.number().default(1) }).refine(({ a }) => a);
    assert.deepEqual(read(schema, { a: 5 }), { a: 5, b: 1 });
  });

  it('is omitted if its function throws, while the other defaults remain', () => {
    const fail = (): never => assert.fail('no default');
    assert.deepEqual(read(z.object({ a: z.number().default(fail), b: z.number().default(1) })), { b: 1 });
    assert.deepEqual(read(v.object({ a: v.optional(v.number(), fail), b: v.optional(v.number(), 1) })), {
      b: 1,
    });
  });

  it('is found in the first level of a recursive schema', () => {
    const Tree = z.object({
      size: z.number().default(1),
      limit: z.unknown().default(Infinity),
      get children() {
        return z.array(Tree);
      },
    });
    assert.deepEqual(read(Tree, { children: [] }), { children: [], size: 1 });
  });

  it('is found within the optional objects of each library, but not within a tuple', () => {
    const ArkPort = type({ speed: 'number = 1' });
    const VPort = v.object({ speed: v.optional(v.number(), 1) });
    const ZPort = z.object({ speed: z.number().default(1) });
    for (const schema of [
      type({ 'spare?': ArkPort, pair: ['object', '...', ArkPort.array()] }),
      v.object({ spare: v.optional(VPort), pair: v.tupleWithRest([v.any()], VPort) }),
      z.object({ spare: ZPort.optional(), pair: z.tuple([z.any()], ZPort) }),
    ])
      assert.deepEqual(read(schema, { spare: {}, pair: [{}] }), { spare: { speed: 1 }, pair: [{}] });
  });

  it('of any other library is taken from its JSON Schema', () => {
    const json = (): object => objectOf({ env: { default: 'prod' } });
    const validate = (value: unknown): object => ({ value });
    const standard = { version: 1, vendor: 'other', validate, jsonSchema: { input: json, output: json } };
    assert.deepEqual(read({ '~standard': standard }), { env: 'prod' });
  });
});

describe('A default that a function computes', () => {
  const readOf = (compute: () => unknown): unknown => read(z.object({ a: z.any().default(compute) }));

  it('is omitted if it depends on the time in any way', () => {
    for (const compute of [
      () => Math.floor(Date.now() / 86_400_000),
      () => Date().slice(0, 15),
      () => new Date().getUTCDay(),
      () => new Date().getUTCMonth(),
      () => new Date().getUTCHours(),
      () => new Date().getUTCMinutes(),
    ])
      assert.deepEqual(readOf(compute), {}, String(compute));
  });

  it('is omitted if it depends on a rare draw at either end', () => {
    for (const compute of [() => Math.random() < 1e-9, () => Math.random() > 1 - 1e-9])
      assert.deepEqual(readOf(compute), {}, String(compute));
  });

  it('is kept if it uses Date only for a fixed moment', () => {
    const year = new Intl.DateTimeFormat('en', { year: 'numeric', timeZone: 'UTC' });
    assert.deepEqual(
      readOf(() => [
        new Date(5).getTime(),
        Date.UTC(1970, 0, 2),
        year.format(5),
        new Date(5) instanceof Date,
      ]),
      { a: [5, 86_400_000, '1970', true] },
    );
  });

  it('is omitted if it reads a clock or random numbers, although its value stays the same', () => {
    for (const source of [
      () => Date.now(),
      () => new Date(),
      () => Date(),
      () => performance.now(),
      () => process.hrtime(),
      () => process.hrtime.bigint(),
      () => process.uptime(),
      () => new Intl.DateTimeFormat('sv').format(),
      () => new Intl.DateTimeFormat('sv').formatToParts(),
      () => Math.random(),
      () => crypto.randomUUID(),
      () => crypto.getRandomValues(new Uint8Array(1)),
      () => nodeCrypto.randomInt(5),
      () => nodeCrypto.randomBytes(1),
    ]) {
      let hasReturned = false;
      const compute = (): string => ((hasReturned = false), source(), (hasReturned = true), 'same');
      assert.deepEqual([readOf(compute), hasReturned], [{}, true], String(source));
    }
  });

  it('is omitted if it holds its own reference to a source of random numbers', () => {
    const { random } = Math;
    for (const compute of [() => random() < 0.5, () => randomInt(2)])
      assert.deepEqual(readOf(compute), {}, String(compute));
  });

  it('is kept if it remembers its first result, whoever has called it before', () => {
    let start: number | undefined;
    const compute = (): number => (start ??= Date.now());
    assert.deepEqual([readOf(compute), readOf(compute)], [{ a: start }, { a: start }]);
  });

  it('receives the true time, so that a monotonic generator of ids does not move ahead', () => {
    const { now } = Date;
    const times: number[] = [];
    const nextId = (): string => `${times.push(Date.now(), new Date().getTime())}`;
    const start = now();
    for (const schema of [
      z.object({ id: z.string().default(nextId) }),
      z3.object({ id: z3.string().default(nextId) }),
      v.object({ id: v.optional(v.string(), nextId) }),
      type({ id: type('string').default(nextId) }),
    ])
      assert.deepEqual(read(schema), {});
    // The margin allows for a clock that is set meanwhile.
    assert.ok(times.length > 0 && times.every((time) => Math.abs(time - start) < 30 * 86_400_000));
  });

  it('receives true random numbers', () => {
    const drawn: number[] = [];
    readOf(() => (drawn.push(Math.random(), Math.random()), 1));
    assert.ok(drawn.length > 2);
    assert.equal(new Set(drawn).size, drawn.length);
  });

  it('leaves all sources as they were, also if it throws', () => {
    const sources = (): unknown[] =>
      [
        globalThis,
        Date,
        Math,
        performance,
        process,
        process.hrtime,
        crypto,
        Intl.DateTimeFormat.prototype,
      ].map((holder) =>
        ['Date', 'now', 'random', 'hrtime', 'bigint', 'randomUUID', 'format'].map((key) =>
          Reflect.getOwnPropertyDescriptor(holder, key),
        ),
      );
    const before = sources();
    let calls = 0;
    readOf(() => (calls++ === 0 ? 1 : assert.fail('no default')));
    assert.deepEqual(sources(), before);
  });

  it('is found while a test has stopped the clock', () => {
    const { now } = Date;
    Reflect.set(Date, 'now', () => 5);
    try {
      assert.deepEqual([readOf(() => 1), readOf(() => Date.now())], [{ a: 1 }, {}]);
    } finally {
      Reflect.set(Date, 'now', now);
    }
  });

  it('is omitted if it holds the original Date.now, although many calls fit into a millisecond', () => {
    const { now } = Date;
    let reads = 0;
    const slow = (): number => Math.floor(reads++ / 1000);
    Reflect.set(Date, 'now', slow);
    try {
      assert.deepEqual(readOf(slow), {});
    } finally {
      Reflect.set(Date, 'now', now);
    }
  });
});
