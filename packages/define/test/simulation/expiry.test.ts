import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { table } from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import fc from 'fast-check';
import { endingsOf, expiringCode, keysOf, sizeOf } from '../expiry-site.js';
import { Site, type Sdk } from '../schema-site.js';

const PAST = 1.6e12;
const silent = expiringCode(table().expires('until'));
const noted = expiringCode(table().expires('until', 'ended'));

describe('rows that expire in a cluster', function () {
  this.timeout(900_000);

  it('do not delay writes while 100,000 of them are due', async () => {
    const site = await Site.of(silent, { rows: 0 });
    const until = site.c.wall + 20_000;
    await site.fill(1, 0, 100_000, { until });
    /** Returns how long a write on each node in turn has taken. */
    const timeWrite = async (turn: number): Promise<number> => {
      const start = site.c.now;
      await site.on(1 + (turn % 3)).put('writer', { turn });
      return site.c.now - start;
    };
    for (const turn of [0, 1, 2]) await timeWrite(turn);
    const usualMs = await timeWrite(3);
    assert.equal(await sizeOf(site), 100_001);
    await site.c.run(until - site.c.wall);
    let turns = 0;
    for (; (await sizeOf(site)) > 1; turns++) {
      const ms = await timeWrite(turns);
      assert.ok(ms < 2 * usualMs, `a write has taken ${ms} ms instead of ${usualMs} ms`);
      assert.ok(site.c.wall < until + 10_000, 'the rows are not deleted');
    }
    assert.ok(turns >= 10, `only ${turns} writes have run meanwhile`);
  });

  for (const seed of [1, 2])
    it(`run their command once and never early under faults, with seed ${seed}`, async () => {
      const site = await Site.of(noted, { rows: 0, seed });
      const { c } = site;
      const step = fc.record({
        fault: fc.constantFrom('crash', 'partition', 'crashAll'),
        node: fc.integer({ min: 1, max: 3 }),
        afterMs: fc.nat(12),
      });
      let rows = 0;
      for (const { fault, node, afterMs } of fc.sample(step, { seed, numRuns: 5 })) {
        const until = c.wall + 1000;
        await site.fill(node, rows, 600, { until });
        rows += 600;
        await c.run(until - c.wall + afterMs);
        const crashed = { crash: [node], crashAll: c.ids, partition: [] }[fault];
        for (const id of crashed) c.crash(id);
        if (fault === 'partition')
          c.partition(
            [node],
            c.ids.filter((id) => id !== node),
          );
        await c.run(3000);
        c.heal();
        for (const id of crashed) c.start(id);
        await c.settled();
      }
      await c.run(3000);
      for (const node of c.ids) {
        const endings = await endingsOf(site, node);
        const keys = new Set(endings.map(({ key }) => key));
        assert.deepEqual([await sizeOf(site, node), endings.length, keys.size], [0, rows, rows]);
        assert.ok(endings.every(({ row, now }) => now >= Number(row['until'])));
      }
    });

  it('stay while a node of the previous release is in the ring, also after a return to that release', async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    const released = (await import(pathToFileURL(sdk).href)) as Sdk;
    const old = expiringCode(released.table(), released);
    const site = await Site.of(old, { fields: { until: PAST } });
    for (const node of [1, 2]) assert.ok(await site.deploy(node, noted));
    await site.on(3).put('seconds', { until: PAST / 1000 });
    await site.on(3).patch('d0', { until: site.c.wall + 3_600_000 });
    await site.c.run(5000);
    assert.equal(await sizeOf(site, 3), 4);
    await site.on(3).remove('seconds');
    await site.rollOut(noted);
    assert.deepEqual([await keysOf(site), (await endingsOf(site)).length], [['d0'], 2]);

    assert.ok(await site.deploy(1, old));
    await site.fill(1, 5, 2, { until: PAST });
    await site.rollOut(old);
    for (const node of [1, 2]) assert.ok(await site.deploy(node, noted));
    await site.stop(3);
    await site.c.run(5000);
    assert.deepEqual(await keysOf(site), ['d0', 'd5', 'd6']);
    assert.ok(await site.deploy(3, noted));
    await site.c.run(2000);
    assert.deepEqual(await keysOf(site), ['d0']);
  });
});
