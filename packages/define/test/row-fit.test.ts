import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { table, type EngineTable, type TableType } from '@coterie/sdk/define';
import { type } from 'arktype';
import { Type } from 'typebox';
import * as v from 'valibot';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { schemasOf } from '../dist/definition/table-schema.js';
import { load } from '../dist/handlers/repaired-rows.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { searchUnfit } from '../dist/ring/repair/search.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import type { LoadedRow } from '../dist/wire/repair.js';
import { database } from './one-table.js';

type Row = Record<string, unknown>;
type Type = TableType<unknown, unknown>;
type Tables = Record<string, EngineTable<Row>>;

const Device = z.object({ host: z.string() });
const digestOf = (rows: Type): string | undefined => schemasOf({ rows }, assert.ok)[0]!.fit?.digest;

/** Returns what this table reads of a row that was stored without a schema. */
function read(rows: Type, stored: Row = { host: 'h' }): unknown {
  const store = new PagedStore();
  database<Row>(store, table())((old) => old.set('a', stored));
  return database<Row>(store, rows)((current) => current.get('a'));
}

describe('the defaults of a schema', () => {
  const CONSTANT: Readonly<Record<string, () => Type>> = {
    Zod: () =>
      table(Device.extend({ env: z.string().default('prod'), tags: z.array(z.string()).default(() => []) })),
    Valibot: () =>
      table(
        v.object({
          host: v.string(),
          env: v.optional(v.string(), 'prod'),
          tags: v.optional(v.array(v.string()), () => []),
          note: v.optional(v.nullable(v.string(), 'no')),
        }),
      ),
    ArkType: () =>
      table(type({ host: 'string', env: 'string = "prod"', tags: type('string[]').default(() => []) })),
    'JSON Schema': () =>
      table({
        type: 'object',
        properties: {
          host: {},
          env: { type: 'string', default: 'prod' },
          tags: { type: 'array', default: [] },
        },
      }),
  };
  for (const [library, rows] of Object.entries(CONSTANT))
    it(`complete a stored row with ${library}`, () => {
      assert.deepEqual(read(rows()), { host: 'h', env: 'prod', tags: [] });
      assert.deepEqual(read(rows(), { host: 'h', env: '', tags: ['x'] }), {
        host: 'h',
        env: '',
        tags: ['x'],
      });
    });

  it('complete nested objects and the items of arrays, but create no optional parent', () => {
    const Port = z.object({ speed: z.number().default(1) });
    const rows = table(
      z.object({
        ports: z.array(Port),
        uplink: Port.nullable(),
        spare: Port.optional(),
        first: Port.prefault({}),
      }),
    );
    const ArkPort = type({ speed: 'number = 1' });
    const VPort = v.object({ speed: v.optional(v.number(), 1) });
    for (const other of [
      table(type({ ports: ArkPort.array(), uplink: ArkPort })),
      table(v.object({ ports: v.array(VPort), uplink: VPort })),
    ])
      assert.deepEqual(read(other, { ports: [{}], uplink: {} }), {
        ports: [{ speed: 1 }],
        uplink: { speed: 1 },
      });
    assert.deepEqual(read(rows, { ports: [{}, { speed: 10 }], uplink: {} }), {
      ports: [{ speed: 1 }, { speed: 10 }],
      uplink: { speed: 1 },
      first: { speed: 1 },
    });
  });

  const OTHERS = {
    'a random id': z.string().default(() => crypto.randomUUID()),
    'a rare random choice': z.boolean().default(() => Math.random() < 0.001),
    'a toss of a coin': z.boolean().default(() => Math.random() < 0.5),
    // oxlint-disable-next-line no-restricted-properties
    'the millisecond': z.number().default(Date.now),
    'the second': z.number().default(() => Math.floor(new Date().getTime() / 1000)),
    'the day': z.string().default(() => new Date().toISOString().slice(0, 10)),
    'the year': z.number().default(() => new Date().getFullYear()),
    'a Date': z.date().nullable().default(new Date(0)),
    'a Set': z.set(z.string()).default(new Set()),
    'a bigint': z.bigint().default(1n),
    Infinity: z.unknown().default(Infinity),
    'a Date that could be text': z.union([z.string(), z.date()]).default(new Date(0)),
    'a value that its own rule refuses': z.string().min(3).default(''),
  };
  for (const [name, field] of Object.entries(OTHERS))
    it(`do not include ${name}`, () =>
      assert.deepEqual(read(table(Device.extend({ field }))), { host: 'h' }));

  it('do not include a null that a JSON Schema would refuse', () => {
    const rows = table({ type: 'object', properties: { host: {}, note: { type: 'string', default: null } } });
    assert.deepEqual(read(rows), { host: 'h' });
  });

  const PAYMENT = { type: 'object', properties: { host: {}, card: { default: 'none' }, expires: {} } };
  for (const rule of [
    { not: { required: ['card', 'host'] } },
    { oneOf: [{ required: ['card'] }, { required: ['host'] }] },
    { dependentRequired: { card: ['expires'] } },
    // oxlint-disable-next-line unicorn/no-thenable
    { if: { required: ['card'] }, then: { required: ['expires'] } },
    { maxProperties: 1 },
  ])
    it(`do not include an optional field that "${Object.keys(rule)[0]}" may forbid`, () =>
      assert.deepEqual(read(table({ ...PAYMENT, ...rule })), { host: 'h' }));

  it('include a field that such a rule does not name, or that is required', () => {
    for (const rule of [
      { dependentRequired: { expires: ['host'] } },
      { dependentRequired: { card: ['host'] }, required: ['card'] },
    ])
      assert.deepEqual(read(table({ ...PAYMENT, ...rule })), { host: 'h', card: 'none' });
  });

  it('leave no unhandled rejection if a refinement throws for a row that has only the default', async () => {
    const Link = z.object({ url: z.string().optional(), tags: z.array(z.string()).default([]) });
    const rejections: unknown[] = [];
    const note = (reason: unknown): void => void rejections.push(reason);
    process.on('unhandledRejection', note);
    const row = read(table(Link.refine(({ url }) => new URL(url!))), { url: 'a:b' });
    await setImmediate();
    process.off('unhandledRejection', note);
    assert.deepEqual([row, rejections], [{ url: 'a:b', tags: [] }, []]);
  });

  it('leave the clock and the random numbers as they were', () => {
    const before = [Date, Math.random];
    digestOf(CONSTANT['Zod']!());
    assert.deepEqual([Date, Math.random], before);
  });

  it('are a copy in each row, and are stored only with a change of the row', () => {
    const store = new PagedStore();
    const old = database<Row>(store, table());
    old((rows) => rows.set('a', { host: 'a' }).set('b', { host: 'b' }));
    database<{ tags: string[] }>(
      store,
      CONSTANT['Zod']!(),
    )((rows) => (rows.get('b'), rows.get('a')!.tags.push('x')));
    assert.deepEqual(
      old((rows) => [...rows.values()]),
      [{ host: 'a', env: 'prod', tags: ['x'] }, { host: 'b' }],
    );
  });

  it('are stored with a new row that a JSON Schema accepts without them', () => {
    const store = new PagedStore();
    database<Row>(store, CONSTANT['JSON Schema']!())((rows) => rows.set('a', { host: 'a' }));
    assert.deepEqual(
      database<Row>(store, table())((rows) => rows.get('a')),
      { host: 'a', env: 'prod', tags: [] },
    );
  });
});

describe('the digest of a schema', () => {
  const VARIANTS: readonly (() => Type)[] = [
    () => table(Device),
    () => table(Device).key('host'),
    () => table(Device, { migrations: [{ up: (row) => row, down: (row) => row }] }),
    () => table(z.object({ host: z.string().min(1) })),
    () => table(z.object({ host: z.string().refine((host) => host !== 'a') })),
    () => table(z.object({ host: z.string().refine((host) => host !== 'b') })),
    () => table(Device.extend({ description: z.string().optional() })),
    () => table(Device.extend({ description: z.number().optional() })),
    () => table(Device.extend({ default: z.string().default(() => crypto.randomUUID()) })),
    () => table(Device.extend({ default: z.string().default('constant') })),
    () => table(v.object({ host: v.pipe(v.string(), v.regex(/a/)) })),
    () => table(v.object({ host: v.pipe(v.string(), v.regex(/b/)) })),
    () =>
      table(
        v.object({
          host: v.pipe(
            v.string(),
            v.check((host) => host !== 'a'),
          ),
        }),
      ),
    () =>
      table(
        v.object({
          host: v.pipe(
            v.string(),
            v.check((host) => host !== 'b'),
          ),
        }),
      ),
    () => table(mini.object({ host: mini.string().check(mini.minLength(2)) })),
    () => table(mini.object({ host: mini.string().check(mini.minLength(3)) })),
    () => table(Type.Object({ host: Type.Refine(Type.String(), (host) => host !== 'a') }) as never),
    () => table(Type.Object({ host: Type.Refine(Type.String(), (host) => host !== 'b') }) as never),
    () => table(type({ host: 'string > 1' })),
    () => table(type({ host: 'string > 2' })),
  ];

  it('differs for different rules, and is the same each time', () => {
    const digests = VARIANTS.map((rows) => digestOf(rows()));
    assert.equal(new Set(digests).size, VARIANTS.length);
    assert.deepEqual(
      VARIANTS.map((rows) => digestOf(rows())),
      digests,
    );
  });

  it('ignores indexes and descriptions, and is absent without a schema', () => {
    assert.equal(digestOf(table(Device.describe('a device')).index('host')), digestOf(table(Device)));
    assert.deepEqual([digestOf(table()), digestOf(table(true))], [undefined, undefined]);
  });
});

describe('a declared key', () => {
  const Port = z.object({ team: z.string(), slot: z.number(), note: z.string().optional() });

  it('has the type of its fields, and is the only key under which a row is stored', () => {
    const ports = table(Port).index('note').key('team', 'slot').index('slot');
    const typed: TableType<z.infer<typeof Port>, readonly [string, number], ['note'] | ['slot']> = ports;
    const run = database<Row>(new PagedStore(), typed);
    run((rows) => rows.set(['core', 2], { team: 'core', slot: 2 }));
    for (const key of ['core', ['core'], ['core', '2'], [2, 'core'], ['core', 2, 0]])
      assert.throws(
        () => run((rows) => rows.set(key, { team: 'core', slot: 2 })),
        /its key must be its team and slot, which is \["core",2\]$/,
      );
    assert.throws(() => run((rows) => (rows.get(['core', 2])!['team'] = 'edge')), /its key must be/);
    // @ts-expect-error An optional field cannot be a part of the key.
    table(Port).key('note');
  });

  it('is the value itself if it has one field, also without a schema', () => {
    const run = database<Row>(new PagedStore(), table().key('id'));
    run((rows) => rows.set(7, { id: 7 }));
    assert.throws(() => run((rows) => rows.set([7], { id: 7 })), /its id, which is 7$/);
    assert.throws(() => run((rows) => rows.set([7], { id: [7] })), /its key must be/);
    assert.throws(() => run((rows) => rows.set(7, {})), /its id, which cannot form a key$/);
  });

  it('needs fields that the schema has', () => {
    assert.throws(() => digestOf(table(Port).key('teem' as 'team')), /teem/);
    assert.throws(
      () => digestOf(table().key(...([] as unknown as ['id']))),
      /"key" takes the names of 1 to 8 fields/,
    );
  });
});

for (const [kind, object] of [
  ['lenient', z.object],
  ['strict', z.strictObject],
] as const)
  describe(`the unknown fields of a stored row, under a ${kind} schema`, () => {
    const User = object({
      name: z.string(),
      secret: z.string(),
      phones: z.array(object({ number: z.string() })),
    });
    const STORED = {
      name: 'Ada',
      secret: 's',
      fax: '1',
      phones: [{ number: '2' }, { number: '3', kind: 'home' }],
    };
    const types = {
      rows: table(User),
      archive: table(User),
      wrapped: table(object({ user: User })),
      audit: table(object({ name: z.string() })),
    };

    function run<T>(
      work: (tables: Tables, transaction: Transaction, schemas: ReturnType<typeof schemasOf>) => T,
    ): T {
      const store = new PagedStore();
      database<Row>(store, table())((rows) => rows.set('ada', STORED));
      const schemas = schemasOf(types, assert.ok);
      const transaction = new Transaction(store, { tables: [], nextIndexId: 0, dropped: [] }, 0, '');
      const views = schemas.map((schema) => [schema.name, new TableView(schema, () => transaction)]);
      const result = work(Object.fromEntries(views) as Tables, transaction, schemas);
      transaction.close();
      return result;
    }
    const loaded = (row: LoadedRow) =>
      run((_, transaction, schemas) =>
        load(transaction, schemas, { table: 'archive', rows: [row], replace: false }),
      );

    it('are refused in a row that the table would not take only if the load is asked to skip invalid rows', () => {
      const invalid: number[] = [];
      const counts = (row: Row, skipped?: (at: number) => void, keepUnknown = false) =>
        run((_, transaction, schemas) =>
          load(
            transaction,
            schemas,
            { table: 'rows', rows: [['ada', row]], replace: false, keepUnknown },
            undefined,
            skipped,
          ),
        );
      const skip = (at: number): void => void invalid.push(at);
      const kept = { added: 0, replaced: 0, unchanged: 0, kept: 1 };
      const misspelt = { ...STORED, nmae: 'Eve' };
      assert.deepEqual(counts(misspelt), kept);
      assert.deepEqual(counts(misspelt, skip, true), kept);
      assert.deepEqual(counts({ ...STORED, name: 'Eve' }, skip), kept);
      assert.deepEqual(invalid, []);
      assert.deepEqual(counts(misspelt, skip), { ...kept, kept: 0 });
      assert.deepEqual(invalid, [0]);
    });

    it('survive a change, a move, an archive and a wrapper', () => {
      run(({ rows }) => (rows!.get('ada')!['name'] = 'Eve'));
      run(({ rows }) => rows!.set('eve', { ...rows!.get('ada') }).delete('ada'));
      run(({ rows, archive }) =>
        archive!.set('ada', { ...rows!.get('ada'), phones: STORED.phones.toReversed() }),
      );
      run(({ rows, wrapped }) => wrapped!.set('ada', { user: rows!.get('ada') }));
    });

    it('excuse no misspelt field, no field that the source knows, and no row that was not read', () => {
      assert.throws(() => run(({ rows }) => rows!.set('eve', { ...rows!.get('ada'), nmae: 'Eve' })), /nmae/);
      assert.throws(() => run(({ rows }) => rows!.set('eve', { ...rows!.get('ada'), kind: 'x' })), /kind/);
      assert.throws(() => run(({ rows, audit }) => audit!.set('ada', { ...rows!.get('ada') })), /secret/);
      assert.throws(() => run(({ archive }) => archive!.set('ada', STORED)), /fax|kind/);
    });

    it('survive the import of an export, and of nothing else', () => {
      const { added, unknownFields } = loaded(['ada', STORED, 0]);
      assert.deepEqual([added, unknownFields!.toSorted()], [1, ['/fax', '/phones/*/kind']]);
      assert.throws(() => loaded(['ada', STORED]), /fax|kind/);
      assert.throws(() => loaded(['ada', { ...STORED, name: 7 }, 0]), /\/name/);
    });
  });

describe('the search for unfit rows', () => {
  it('applies a rule that the digest misses, and pages', () => {
    const store = new PagedStore();
    database<Row>(
      store,
      table(),
    )((rows) => ['ok', 'x', 'y'].forEach((host) => rows.set(host, { host, fax: 1 })));
    const rows = table(
      Device.superRefine(({ host }, context) => void (host.length < 2 && context.addIssue('short'))),
    );
    const transaction = new Transaction(store, { tables: [], nextIndexId: 0, dropped: [] }, 0, undefined);
    const open = transaction.open(schemasOf({ rows }, assert.ok)[0]!);
    const first = searchUnfit(transaction, open, { after: undefined, limit: 1 });
    const rest = searchUnfit(transaction, open, { after: first.next!, limit: 5 });
    assert.deepEqual(
      [first, rest].map(({ keys, reasons }) => [keys.length, reasons]),
      [
        [1, ['short']],
        [1, ['short']],
      ],
    );
    assert.equal(rest.next, null);
  });
});
