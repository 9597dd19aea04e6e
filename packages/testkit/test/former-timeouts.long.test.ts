import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { cluster, type SimulatedCluster } from '../dist/index.js';

const UNTIL = 'runtime.ring.former_timeouts_until';
const SHORT_MS = 1000;
const LONG_MS = 10_000;
const LONG_LEASE_MS = 22_000;

const read = (world: SimulatedCluster, id: NodeId, key: string): unknown =>
  world.node(id).executive.database.get(key)?.value;
const timeouts = (world: SimulatedCluster, id: NodeId): unknown[] =>
  ['token', 'consensus'].map((name) => read(world, id, `runtime.config.totem.${name}`));

async function started(totem: { token: number; failure_timeout?: number }): Promise<SimulatedCluster> {
  const world = cluster({ nodes: 3, config: { totem: { ...totem, token_coefficient: 0 } } });
  world.start();
  await world.settled();
  return world;
}

describe('The keys about timeouts', function () {
  this.timeout(300_000);

  it('say from the reload on when a failover becomes shorter, and that time is right', async () => {
    const world = await started({ token: LONG_MS });
    world.reload({ totem: { token: SHORT_MS } });
    await world.run(1);
    const estimate = Number(read(world, 1, UNTIL));
    assert.deepEqual(timeouts(world, 1), [LONG_MS, 1.2 * LONG_MS]);
    await world.run(LONG_MS / 5 + 100);
    assert.deepEqual(timeouts(world, 1), [SHORT_MS, 1.2 * SHORT_MS]);
    const until = Number(read(world, 1, UNTIL));
    assert.ok(until > world.wall + LONG_LEASE_MS - LONG_MS / 5 - 100);
    assert.ok(Math.abs(until - estimate) <= LONG_MS / 5);
    world.crash(3);
    assert.ok(await world.runUntil(() => world.node(1).view!.members.length === 2));
    assert.ok(Math.abs(world.wall - until) < 200, `the eviction is ${world.wall - until} ms late`);
    await world.run(10);
    assert.equal(read(world, 1, UNTIL), undefined);
  });

  it('announce no wait after it has ended', async () => {
    const world = await started({ token: LONG_MS });
    world.reload({ totem: { token: SHORT_MS } });
    await world.run(LONG_LEASE_MS + LONG_MS / 5 + 100);
    assert.equal(read(world, 1, UNTIL), undefined);
  });

  it("show another member's longer timeouts, also after a reload, and announce no wait for them", async () => {
    const world = await started({ token: SHORT_MS });
    world.reload({ totem: { token: LONG_MS } }, 3);
    await world.run(1);
    assert.equal(read(world, 3, UNTIL), undefined);
    await world.run(SHORT_MS);
    assert.deepEqual(timeouts(world, 1), [LONG_MS, 1.2 * LONG_MS]);
    const changes: string[] = [];
    world.node(1).executive.database.onChange(['runtime.config.'], (keys) => changes.push(...keys));
    world.reload({}, 1);
    await world.run(SHORT_MS);
    assert.deepEqual([changes, read(world, 1, UNTIL)], [[], undefined]);
  });

  it('announce no wait if failure_timeout has kept the timeouts short, and never show less than the file', async () => {
    const world = await started({ token: LONG_MS, failure_timeout: 3000 });
    world.reload({ totem: { token: 3000 } });
    await world.run(1);
    assert.deepEqual([timeouts(world, 1), read(world, 1, UNTIL)], [[3000, 3600], undefined]);
  });
});
