import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { z } from 'zod';
import { Rollout, type Member, type Rows } from './rollout.js';

type Row = Record<string, unknown>;

const Price = z.object({ cents: z.number() });
const pricedIn = (currency: string) => Price.extend({ currency: z.string().default(currency) });
const SAME = { up: (row: Row) => row, down: (row: Row) => row };

function siteWith(count: number, nodes = 2): Rollout {
  const site = new Rollout(nodes, table(Price));
  site.node(1).fill(0, count, { cents: 5 });
  return site;
}

describe('A default that cannot be stored yet', () => {
  const pending = (currency: string): Rows => table(pricedIn(currency), { migrations: [SAME] });

  it('keeps its value for the old rows while a migration is pending, and is then stored with that value', () => {
    const site = siteWith(1).deployAll(pending('EUR'));
    assert.equal(site.deploy(1, pending('USD')).reason, undefined);
    assert.deepEqual(site.node(1).read(0), { cents: 5, currency: 'EUR' });
    site.deployAll(pending('USD')).node(1).migrate();
    assert.deepEqual(
      [site.stored(0), site.table.recordedDefaults],
      [{ cents: 5, currency: 'EUR' }, undefined],
    );
  });

  it('keeps its value while a voter is absent', () => {
    const site = siteWith(1).stop(2);
    site.deploy(1, table(pricedIn('EUR')));
    site.deployAll(table(pricedIn('USD')));
    assert.deepEqual(site.stored(0), { cents: 5, currency: 'EUR' });
  });

  it('stops a rollout that would lose it by a rename or by an optional field, until the operator accepts that', () => {
    for (const fields of [{ currency: z.string().optional() }, { unit: z.string().default('USD') }]) {
      const site = siteWith(1).stop(2);
      site.deploy(1, table(pricedIn('EUR')));
      const node = site.deploy(1, table(Price.extend(fields)));
      assert.match(node.reason!, /do not fit/);
      assert.ok(node.accept());
      assert.deepEqual([node.reason, node.scan!.hasUnfit], [undefined, undefined]);
    }
  });

  it('stops no rollout that removes its field, or that follows its storing', () => {
    const absent = siteWith(1).stop(2);
    absent.deploy(1, table(pricedIn('EUR')));
    assert.equal(absent.deploy(1, table(Price.extend({ isPaid: z.boolean().optional() }))).reason, undefined);
    const stored = siteWith(1).deployAll(table(pricedIn('EUR')));
    assert.equal(
      stored.deploy(1, table(Price.extend({ currency: z.string().optional() }))).reason,
      undefined,
    );
  });

  it('can still be corrected before all members have the schema', () => {
    const site = siteWith(1);
    site.deploy(1, pending('EUR'));
    assert.deepEqual(site.deployAll(pending('USD')).node(1).read(0), { cents: 5, currency: 'USD' });
  });

  it('does not apply to a new row that omits the field', () => {
    const priced = (currency: string): Rows =>
      table(
        { type: 'object', properties: { cents: {}, currency: { default: currency } } },
        { migrations: [SAME] },
      );
    const node = siteWith(1).deployAll(priced('EUR')).deployAll(priced('USD')).node(1);
    node.fill(1, 2, { cents: 5 });
    assert.deepEqual(
      [0, 1].map((key) => node.read(key)!['currency']),
      ['EUR', 'USD'],
    );
  });

  it('reaches a later migration, whether that keeps the field or changes it', () => {
    const lower = {
      up: (row: Row) => ({ ...row, currency: String(row['currency']).toLowerCase() }),
      down: (row: Row) => ({ ...row, currency: String(row['currency']).toUpperCase() }),
    };
    for (const [later, currency] of [
      [lower, 'eur'],
      [{ ...SAME, keeps: ['currency'] }, 'EUR'],
    ] as const) {
      const site = siteWith(1).deployAll(pending('EUR'));
      const node = site.deployAll(table(pricedIn('USD'), { migrations: [SAME, later] })).node(1);
      assert.deepEqual(node.read(0), { cents: 5, currency });
      node.migrate();
      assert.deepEqual([site.stored(0), site.table.recordedDefaults], [{ cents: 5, currency }, undefined]);
    }
  });
});

describe('An index on a default that the earlier shape cannot hold', () => {
  const lossy = { up: (row: Row) => row, down: ({ cents }: Row) => ({ cents }) };
  const indexed = table(pricedIn('EUR'), { migrations: [lossy] }).index('currency');
  const count = (node: Member): number => node.command((rows) => [...rows.by('currency').all('EUR')].length);
  const INCOMPLETE = /is incomplete: the defaults of the row \d+ cannot be stored/;

  it('refuses lookups after the rows have been accepted, and is complete after the migration', () => {
    const site = siteWith(150, 1);
    const node = site.deploy(1, indexed);
    assert.ok(node.accept());
    assert.equal(node.reason, undefined);
    assert.throws(() => count(node), INCOMPLETE);
    node.migrate();
    assert.equal(count(node), 150);
  });

  it('refuses lookups from the moment at which old code writes such a row, until that row is gone', () => {
    const site = siteWith(0);
    const node = site.deploy(1, indexed);
    assert.equal(count(node), 0);
    site.node(2).fill(0, 1, { cents: 5 });
    assert.throws(() => count(node), INCOMPLETE);
    site.settle();
    assert.throws(() => count(node), INCOMPLETE);
    site.node(2).command((rows) => rows.delete(0));
    assert.equal(site.settle().node(1).scan!.unstored, undefined);
  });
});
