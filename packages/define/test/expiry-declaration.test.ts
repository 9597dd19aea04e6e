import assert from 'node:assert/strict';
import { defineEngine, table, type TableType } from '@coterie/sdk/define';
import { z } from 'zod';
import { database } from './one-table.js';
import { Rollout } from './rollout.js';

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
