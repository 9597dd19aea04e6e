import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { z } from 'zod';
import { Rollout, type Rows } from './rollout.js';

type Row = Record<string, unknown>;

const Item = z.object({ size: z.number(), colour: z.string() });
const ITEM = { size: 5, colour: 'blue' };

function siteWith(count: number, first: Rows = table(Item), nodes = 2): Rollout {
  const site = new Rollout(nodes, first);
  site.node(1).fill(0, count, ITEM);
  return site;
}

/** The schemas of this function have one digest, because their rule only refers to the limit. */
const upTo = (limit: number): Rows => table(Item.refine(({ size }) => size <= limit));

describe('A node that starts while its scan lists rows', () => {
  it('becomes ready if a corrected constant makes them fit, also if the list had no room for all', () => {
    for (const count of [1, 250]) {
      const site = siteWith(count);
      assert.match(site.deploy(1, upTo(1)).reason!, /do not fit/);
      assert.equal(site.deploy(1, upTo(9)).reason, undefined);
    }
  });

  it('checks them once, and keeps waiting if they still do not fit', () => {
    const site = siteWith(50);
    site.deploy(1, upTo(1));
    const node = site.deploy(1, upTo(2));
    assert.deepEqual([node.isDue, node.scan!.passes], [false, 2]);
    assert.match(node.reason!, /do not fit/);
  });

  it('checks them itself, although another member has the same digest and the faulty constant', () => {
    const site = siteWith(50, table(Item), 3);
    site.deploy(1, upTo(1));
    site.deploy(2, upTo(1));
    assert.equal(site.deploy(2, upTo(9)).reason, undefined);
  });
});

describe('A table whose library hides its rules', () => {
  const hidden = (limit: number): Rows => {
    const validate = (value: unknown) =>
      ((value as Row)['size'] as number) <= limit ? { value } : { issues: [{ message: 'too large' }] };
    return table({ '~standard': { version: 1, vendor: 'unknown', validate } } as never);
  };

  it('is scanned once at each start, which is not delayed, and only warns', () => {
    const site = siteWith(250, hidden(9), 1);
    const node = site.install(1, hidden(1));
    node.step();
    assert.deepEqual([node.reason, node.scan!.backfill !== undefined], [undefined, true]);
    site.settle();
    assert.deepEqual([node.reason, node.scan!.hasUnfit, node.read(0)], [undefined, true, ITEM]);
  });

  it('is also one whose rule refers to a variable, which may have changed', () =>
    assert.equal(siteWith(1, upTo(9)).deploy(1, upTo(1)).scan!.hasUnfit, true));

  it('differs in this from a table whose rules are all known', () => {
    for (const rows of [table(Item), table(Item.refine(({ size }) => size <= 9))])
      assert.equal(siteWith(1, rows).install(1, rows).isDue, false);
  });
});

describe('More older faults than a scan lists', () => {
  const Red = Item.extend({ colour: z.literal('red') });
  function faultySite(): Rollout {
    const site = siteWith(150, table(Item), 1);
    assert.ok(site.deploy(1, table(Red)).accept());
    return site;
  }

  it('stop no unrelated change, and the scan of that change comes to rest', () => {
    const site = faultySite();
    for (const note of ['a', 'b']) {
      const node = site.deploy(1, table(Red.extend({ [note]: z.boolean().optional() })));
      assert.deepEqual([node.reason, node.read(149), node.scan!.unlistedOlder], [undefined, ITEM, 50]);
    }
  });

  it('do not hide a fault in another field of the same rows', () => {
    for (const fields of [{ weight: z.number() }, { size: z.number().max(1) }]) {
      const node = faultySite().deploy(1, table(Red.extend(fields)));
      assert.match(node.reason!, /do not fit/);
      assert.throws(() => node.read(149), /does not fit/);
    }
  });

  it('stop no migration that renames the faulty field', () => {
    const up = ({ colour, ...row }: Row): Row => ({ ...row, color: colour });
    const down = ({ color, ...row }: Row): Row => ({ ...row, colour: color });
    const Renamed = z.object({ size: z.number(), color: z.literal('red') });
    assert.equal(faultySite().deploy(1, table(Renamed, { migrations: [{ up, down }] })).reason, undefined);
  });

  it('are no longer reported once they have all been repaired', () => {
    const site = faultySite();
    const node = site.deploy(1, table(Red.extend({ note: z.string().optional() })));
    node.fill(0, 149, { ...ITEM, colour: 'red' });
    assert.deepEqual([site.settle().node(1).scan!.hasUnfit, node.scan!.unlistedOlder], [true, undefined]);
    node.command((rows) => rows.delete(149));
    assert.deepEqual([site.settle().node(1).scan!.hasUnfit, node.scan!.faultyFields], [undefined, undefined]);
  });
});

describe('A read during a rollout whose scan has passed', () => {
  let checks = 0;
  const counting = table(Item.refine(({ size }) => (checks++, size < 9)));

  it('checks only a few rows besides those that old code has written since', () => {
    const site = siteWith(300);
    const node = site.deploy(1, counting);
    site.node(2).fill(100, 110, { ...ITEM, size: 6 });
    checks = 0;
    assert.equal(
      node.command((rows) => [...rows.values()].length),
      300,
    );
    assert.equal(checks, 12);
  });

  it('fails at an unfit row of old code, before and after the scan has listed it, and if the list is full', () => {
    for (const [count, isSettled] of [
      [1, false],
      [1, true],
      [101, true],
    ] as const) {
      const site = siteWith(300);
      const node = site.deploy(1, counting);
      site.node(2).fill(300 - count, 300, { ...ITEM, size: 9 });
      if (isSettled) site.settle();
      assert.throws(
        () => node.command((rows) => [0, 1, 2, 3, 299].map((key) => rows.get(key))),
        /row 299 .* not fit/,
      );
    }
  });
});
