import assert from 'node:assert/strict';
import { defineEngine, table, type TableType } from '@coterie/sdk/define';
import { type as ark } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { database } from './one-table.js';
import { Rollout, type Rows } from './rollout.js';

const NOW = 1.8e12;
const Lease = z.object({ holder: z.string(), until: z.number().optional() });
const define = (rows: TableType<unknown, unknown>) =>
  defineEngine({ name: 'app', tables: { rows }, internal: { ended(): void {} }, commands: { open() {} } });

describe('the declaration "expires"', () => {
  it('takes only a field that can hold a time, and gives it an index', () => {
    type Row = { name: string; until?: number | null; cookie: { end: Date } };
    // @ts-expect-error A string is no time.
    table<Row>().expires('name');
    // @ts-expect-error The row has no such field.
    table<Row>().expires('untill');
    defineEngine({
      name: 'app',
      tables: { rows: table<Row>().expires('cookie.end').key('name'), leases: table(Lease).expires('until') },
      commands: {
        due: ({ rows, now }) => rows.by('cookie.end').count({ lte: new Date(now) }),
        // @ts-expect-error Only the field of the expiry has an index.
        other: ({ leases }) => leases.by('holder').count(),
      },
    });
    for (const type of [table(), table().index('until'), table().unique('until')])
      database<object>(
        undefined,
        type.expires('until'),
      )((rows) => {
        rows.set('a', { until: NOW });
        assert.equal(rows.by('until' as never).count(), 1);
      });
  });

  it('is refused at definition time if it cannot work', () => {
    define(table(Lease).expires('until', 'ended'));
    define(table(z.object({ until: z.number().default(NOW) })).expires('until'));
    for (const [type, message] of [
      [() => table(Lease).expires('until', 'open'), /names open, which is no internal command/],
      [() => table(Lease).expires('until', 'endet'), /names endet, which is no internal command/],
      [() => table(Lease).expires('end' as never), /lacks the indexed field end/],
      [() => table(z.object({ lease: Lease })).expires('lease.end' as never), /lacks the field lease\.end/],
      [() => table().expires(60_000 as never), /takes the name of a field/],
      [() => table().expires('until', (() => undefined) as never), /takes the name of a field/],
      [() => table().expires('until').expires('end'), /already expire by until/],
      [
        () => table(z.object({ until: z.number().default(0) })).expires('until'),
        /default of \/until is before/,
      ],
    ] as const)
      assert.throws(() => define(type()), { code: 'COTERIE_E_ARGUMENT', message });
  });

  it('refuses a field whose schema admits neither a number nor a Date', () => {
    const json = (until: object): object => ({ type: 'object', properties: { until } });
    const declare = (schema: object, field = 'until') =>
      define(table(schema as z.ZodObject).expires(field as never));
    const text = json({ type: 'string', format: 'date-time' });
    for (const schema of [
      text,
      json({ type: ['string', 'null'] }),
      { ...json({ $ref: '#/$defs/time' }), $defs: { time: { type: 'string' } } },
      z.object({ until: z.iso.datetime().nullish() }),
      z.object({ until: z.bigint() }),
      v.object({ until: v.optional(v.pipe(v.string(), v.isoTimestamp())) }),
      ark({ 'until?': 'string.date.iso' }),
    ])
      assert.throws(() => declare(schema), /its schema gives until the type (string|bigint)/);
    assert.throws(
      () => declare({ properties: { lease: text } }, 'lease.until'),
      /gives lease\.until the type/,
    );
    for (const schema of [
      json({ type: 'integer' }),
      json({ type: ['string', 'number'] }),
      json({}),
      json({ type: 'object' }),
      {
        '~standard': {
          vendor: 'other',
          validate: (value: unknown) => ({ value }),
          jsonSchema: { input: () => text, output: () => text },
        },
      },
      z.union([z.object({ until: z.null() }), z.object({ until: z.coerce.date() })]),
      z.object({ until: z.instanceof(Date).or(z.literal(Infinity)) }),
      v.object({ until: v.nullish(v.date()) }),
      ark({ until: 'number.epoch | Date' }),
    ])
      assert.doesNotThrow(() => declare(schema));
  });

  it('refuses an implausible default within an object that a row may lack', () => {
    const lease = { type: 'object', properties: { until: { type: 'number', default: 3600 } } };
    assert.throws(
      () => define(table({ type: 'object', properties: { lease } }).expires('lease.until' as never)),
      /default of \/lease\/until is before/,
    );
  });

  describe('with both Dates and numbers in its field', () => {
    /** Runs a query on rows with these times, whose keys are their positions. */
    // oxlint-disable-next-line typescript/no-explicit-any
    function ask<T>(times: readonly unknown[], query: (rows: any) => T, type: Rows = expiring): T {
      const transact = database<object>(undefined, type);
      transact((rows) =>
        times.forEach((until, key) => rows.set(key, { holder: key < 2 ? 'a' : 'b', until })),
      );
      return transact(query);
    }
    const expiring = table().index('holder', 'until').expires('until');
    const MIXED = [NOW, new Date(NOW + 1), NOW + 2];
    const BOTH = /until of rows has both Dates and numbers/;

    it('fails a lookup that would miss a row, or list rows in the wrong order', () => {
      for (const range of [{ lte: NOW + 1 }, { gt: new Date(NOW) }, { gte: NOW, lt: NOW + 2 }])
        for (const method of ['count', 'page'])
          assert.throws(() => ask(MIXED, (rows) => rows.by('until')[method](range)), BOTH);
      assert.throws(() => ask(MIXED, (rows) => rows.by('until').get(NOW + 1)), BOTH);
      assert.throws(() => ask(MIXED, (rows) => [...rows.by('until').range({ limit: 1 })]), BOTH);
      for (const range of [{ prefix: ['a'] }, { prefix: ['a'], gt: ['a', NOW] }])
        assert.throws(() => ask(MIXED, (rows) => rows.by('holder', 'until').page(range)), BOTH);
    });

    it('answers a lookup that the other kind does not affect', () => {
      assert.deepEqual(
        ask(MIXED, (rows) => [
          ...[{}, { lt: NOW + 1 }, { gt: NOW + 1 }].map((range) => rows.by('until').count(range)),
          rows.by('holder', 'until').page({ prefix: ['b'], gte: ['b', 0] }).items.length,
        ]),
        [3, 1, 1, 1],
      );
      assert.deepEqual(
        ask([new Date(NOW), Infinity], (rows) => [
          rows.by('until').count({ lte: new Date(NOW) }),
          rows.by('until').page().items.length,
        ]),
        [1, 2],
      );
    });

    it('leaves other indexes as they are, in which a bound selects its own type', () =>
      assert.equal(
        ask(MIXED, (rows) => rows.by('until').count({ gte: 0 }), table().index('until')),
        2,
      ));
  });

  it('accepts a nested field that the schema has or may have', () => {
    for (const lease of [Lease, Lease.optional(), z.record(z.string(), z.number()), z.unknown()])
      assert.doesNotThrow(() => define(table(z.object({ lease })).expires('lease.until' as never)));
  });

  it('lets a command write only plausible times, also in place', () => {
    const transact = database<{ until?: unknown }>(undefined, table().expires('until'));
    for (const until of [NOW, new Date(NOW), 1e12, new Date('9999-12-31'), Infinity, null, undefined])
      transact((rows) => rows.set('a', { until }));
    for (const [values, message] of [
      [[NOW / 1000, new Date(NOW / 1000), 60_000, 0, -Infinity, 1e12 - 1], /\/until is before the year 2001/],
      [[NOW * 1000, new Date(NOW * 1000)], /\/until is after the year 30000/],
      [[NaN, new Date(NaN)], /NaN|invalid Date/i],
      [['2030-01-01', `${NOW}`, true], /\/until is of the type (string|boolean)/],
    ] as const)
      for (const until of values) {
        assert.throws(() => transact((rows) => rows.set('b', { until })), message);
        assert.throws(() => transact((rows) => void (rows.get('a')!.until = until)), message);
      }
  });

  describe('in a rollout', () => {
    const plain = table();
    const expiring = table().expires('until');
    const isInForce = (site: Rollout): boolean => site.table.expiry !== undefined;
    function filled(nodes: number, until: unknown = NOW): Rollout {
      const site = new Rollout(nodes, plain);
      site.node(1).fill(0, 3, { until, end: NOW });
      return site;
    }

    it('comes into force with the last voter, and stays in force without it', () => {
      const site = filled(3);
      site.deploy(1, expiring);
      site.deploy(2, expiring);
      assert.deepEqual([isInForce(site), isInForce(site.stop(3))], [false, false]);
      site.deploy(3, expiring);
      assert.deepEqual([isInForce(site), isInForce(site.stop(3))], [true, true]);
    });

    it('is in force at once for a new table, unless a member has that table without it', () => {
      const site = new Rollout(3, plain).stop(3);
      const hasExpiry = (): unknown[] =>
        site.machine.catalog.tables.map(({ expiry }) => expiry !== undefined);
      site.install(2, plain, { tables: { second: plain } });
      site.deploy(1, plain, { tables: { first: expiring, second: expiring } });
      assert.deepEqual(hasExpiry(), [false, true, false]);
    });

    it('ends with the first member that has another declaration, and then waits for all voters again', () => {
      const migrations = [{ up: (row: object) => ({ ...row }), down: (row: object) => row }];
      for (const other of [
        plain,
        table().expires('end'),
        table().expires('until', 'ended'),
        table({ migrations }).expires('until'),
      ]) {
        const site = filled(3).deployAll(expiring);
        site.deploy(1, other);
        assert.deepEqual([isInForce(site), isInForce(site.stop(1))], [false, false]);
        assert.ok(isInForce(site.deployAll(expiring)));
        assert.ok(!isInForce(site.deployAll(plain)));
      }
    });

    it('stays in force through a migration that keeps the field', () => {
      const site = filled(2).deployAll(expiring);
      const migrations = [
        { up: (row: object) => ({ ...row }), down: (row: object) => row, keeps: ['until'] },
      ];
      site.deploy(1, table({ migrations }).expires('until'));
      assert.ok(isInForce(site));
    });

    it('stops at stored values in a wrong unit, even on a single node, until they are repaired', () => {
      const site = filled(1, NOW / 1000);
      assert.match(site.deploy(1, expiring).reason!, /stored rows of rows do not fit/);
      assert.ok(!isInForce(site));
      site.node(1).fill(0, 3, { until: NOW });
      assert.deepEqual([isInForce(site.settle()), site.node(1).reason], [true, undefined]);
    });

    it('waits while the same rollout fails in another table', () => {
      const site = new Rollout(1, plain, { tables: { other: plain } });
      site.node(1).command((rows) => rows.set(1, { holder: 7 }), 'other');
      site.deploy(1, expiring, { tables: { other: table(Lease) } });
      assert.ok(!isInForce(site));
      site.node(1).accept('other');
      assert.ok(isInForce(site));
    });
  });
});
