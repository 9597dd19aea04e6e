import assert from 'node:assert/strict';
import { SickCluster, type Layout, type Sickness } from './sick-cluster.js';

const MEMBERS: Layout = { size: 3, timeouts: 'members', folders: false };
const DAEMONS: Layout = { size: 3, timeouts: 'daemons' };
const RAISED: Layout = { size: 3, timeouts: 'raised' };
const PAUSES: Sickness = { kind: 'pause', ms: 3000, period: 5000 };

async function infected(layout: Layout, sickness: Sickness, quarantine = true): Promise<SickCluster> {
  const cluster = new SickCluster(1, layout, quarantine);
  await cluster.start();
  cluster.infect(1, sickness);
  return cluster;
}

/** Returns the milliseconds until the node is quarantined, or Infinity after a minute. */
async function timeToQuarantine(cluster: SickCluster, node: number): Promise<number> {
  const began = cluster.world.now;
  while (!cluster.quarantined.has(node) && cluster.world.now - began < 60_000) await cluster.write(1000);
  return cluster.quarantined.has(node) ? cluster.world.now - began : Infinity;
}

function shown({ world }: SickCluster, prefix: string): string[] {
  return world.node(2).executive.database.keys(`runtime.ring.${prefix}`);
}

describe('The quarantine', function () {
  this.timeout(300_000);

  for (const [title, layout, sickness] of [
    ['loses 10 % of its packets', MEMBERS, { kind: 'loss', rate: 0.1 }],
    [
      'loses half of the packets on one of two links',
      { ...DAEMONS, links: 2 },
      { kind: 'loss', rate: 0.5, link: 0 },
    ],
    ['is cut off for 0.6 s in every 4', MEMBERS, { kind: 'cut', ms: 600, period: 4000 }],
    ['pauses for less than a raised timeout', RAISED, { kind: 'pause', ms: 8000, period: 12_500 }],
    ['is cut off for less than a raised timeout', RAISED, { kind: 'cut', ms: 2500, period: 7500 }],
  ] as const) {
    it(`spares a node that ${title}`, async () => {
      assert.equal(await timeToQuarantine(await infected(layout, sickness), 1), Infinity);
    });
  }

  it('spares a lossy node in an idle ring, which is slow to retransmit its token, and reports the loss', async () => {
    const cluster = await infected({ size: 3, timeouts: 'corosync' }, { kind: 'loss', rate: 0.2 });
    await cluster.run(120_000);
    assert.deepEqual([...cluster.quarantined], []);
    assert.deepEqual(shown(cluster, 'lost_percent.'), ['runtime.ring.lost_percent.1']);
  });

  it('does not blame a lossy node for the pauses of another one', async () => {
    const cluster = await infected({ ...MEMBERS, size: 5 }, { kind: 'loss', rate: 0.1 });
    cluster.infect(5, PAUSES);
    await cluster.write(40_000);
    assert.deepEqual([...cluster.quarantined], [5]);
  });

  it('removes a node whose pauses exceed a raised timeout', async () => {
    const cluster = await infected(RAISED, { kind: 'pause', ms: 15_000, period: 18_000 });
    assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
  });

  it('ends when heavy loss has become light', async () => {
    const cluster = await infected(MEMBERS, { kind: 'loss', rate: 0.6 });
    assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
    cluster.infect(1, { kind: 'loss', rate: 0.1 });
    await cluster.run(45_000);
    assert.deepEqual(cluster.world.node(2).view?.members, [1, 2, 3]);
  });

  it('follows a sickness that moves to another node', async () => {
    const cluster = await infected(DAEMONS, PAUSES);
    assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
    cluster.repair();
    cluster.infect(2, PAUSES);
    const took = await timeToQuarantine(cluster, 2);
    assert.ok(took < 25_000, `${took} ms`);
  });

  it('keeps a lossy node out after a restart without a folder, which would fetch a large state', async () => {
    const cluster = new SickCluster(1, MEMBERS, true);
    await cluster.start();
    await cluster.fill(10);
    cluster.infect(1, { kind: 'loss', rate: 0.5 });
    assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
    await cluster.restart(1, 'kill');
    const prompt = await cluster.write(30_000);
    assert.ok(prompt >= 0.99, `${prompt} of the writes were prompt`);
    cluster.repair();
    await cluster.write(12_000);
    assert.ok((await cluster.failover(3, 2, 20_000)) < 3000);
  });

  describe('does not keep a node from replacing a failed one', () => {
    for (const how of ['kill', 'leave'] as const) {
      it(`that has no folder, and is restarted by "${how}"`, async () => {
        const cluster = await infected(MEMBERS, { kind: 'loss', rate: 0.6 });
        assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
        await cluster.restart(1, how);
        await cluster.write(15_000);
        cluster.repair();
        await cluster.write(12_000);
        assert.ok((await cluster.failover(3, 2, 20_000)) < 3000);
      });
    }

    it('that has no folder, and is stopped before the failure and started after it', async () => {
      const cluster = await infected(MEMBERS, PAUSES);
      assert.notEqual(await timeToQuarantine(cluster, 1), Infinity);
      cluster.repair();
      const { world } = cluster;
      world.leave(1);
      assert.ok(await world.runUntil(() => world.alive(1) === undefined, 5000));
      world.schedule.after(1000, () => world.start(1));
      assert.notEqual(await cluster.failover(3, 2, 20_000), Infinity);
    });

    it('with the provider ykd, which counts only the last quorate ring', async () => {
      const cluster = await infected({ ...DAEMONS, provider: 'corosync_ykd' }, { kind: 'loss', rate: 0.55 });
      await cluster.write(40_000);
      cluster.repair();
      await cluster.write(8000);
      assert.notEqual(await cluster.failover(2, 3, 20_000), Infinity);
    });
  });
});

describe('A ring is reported as slow', function () {
  this.timeout(300_000);

  it('while a link delays its packets, but not if it always has that latency', async () => {
    const [near, far] = [0.2, 80].map((latency) => {
      const cluster = new SickCluster(1, DAEMONS, false);
      cluster.world.network.latency = latency;
      return cluster;
    }) as [SickCluster, SickCluster];
    for (const cluster of [near, far]) {
      await cluster.start();
      await cluster.write(10_000);
      assert.deepEqual(shown(cluster, 'slow_percent'), []);
    }
    for (const to of [2, 3]) near.world.network.line(1, to, 0).delay = 200;
    await near.write(10_000);
    assert.deepEqual(shown(near, 'slow_percent'), ['runtime.ring.slow_percent']);
    near.repair();
    await near.run(21_000);
    assert.deepEqual(shown(near, 'slow_percent'), []);
  });
});
