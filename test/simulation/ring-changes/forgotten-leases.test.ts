import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import {
  cluster,
  locksPlugin,
  QuorumProgram,
  type ClusterOptions,
  type SimulatedCluster,
} from '@coterie/testkit';
import { Contender } from './contender.js';
import { Probe, probePlugin } from './probe.js';

/** The lease is longer than the 10 s for which locks wait for a node that may have a later state. */
const TOTEM = { token: 6000, token_coefficient: 0 };
const LEASE_MS = 13_200;

const values = defineEngine({
  name: 'values',
  tables: { rows: table<number>() },
  commands: { put: ({ rows }, value: number) => void rows.set('key', value) },
});

async function started(nodes: number, options: Partial<ClusterOptions> = {}): Promise<SimulatedCluster> {
  const plugins = [locksPlugin, probePlugin, { name: 'values', plugin: values }];
  const world = cluster({ nodes, plugins, config: { totem: TOTEM }, ...options });
  world.start();
  await world.settled();
  await world.use(values).put(1);
  return world;
}

const clusterOf = (world: SimulatedCluster, id: NodeId) => world.node(id).engine(Probe).cluster;

/** Returns whether the engines of all running nodes have quorum as soon as the ring has formed. */
async function servesAtOnce(world: SimulatedCluster): Promise<boolean> {
  await world.settled();
  return world.nodes.every(({ id }) => clusterOf(world, id).quorate);
}

/** Node 1 has a ring with node 2, and holds the lock. Node 2 then restarts, and reaches only node 3. */
async function switchedSides(): Promise<{ world: SimulatedCluster; holder: Contender }> {
  const world = await started(3);
  world.partition([1, 2], [3]);
  await world.run(2 * LEASE_MS);
  const holder = new Contender(world, 1);
  assert.ok(await world.runUntil(() => (holder.claim(), holder.holds)));
  world.partition([1], [2, 3]);
  world.restart(2);
  return { world, holder };
}

describe('A ring whose quorum depends on a node that has just started', function () {
  this.timeout(300_000);

  for (const id of [2, 3]) {
    it(`grants no lock on node ${id} while an absent voter holds it`, async () => {
      const { world, holder } = await switchedSides();
      const rival = new Contender(world, id);
      assert.ok(await world.runUntil(() => (rival.claim(), rival.holds), LEASE_MS + 100));
      assert.equal(holder.holds, false);
    });

    it(`answers no write on node ${id} while an absent voter may read its own copy`, async () => {
      const { world } = await switchedSides();
      const began = world.now;
      await world.use(values, id).put(2);
      const absent = clusterOf(world, 1);
      assert.equal(absent.quorate && absent.lease > 0, false);
      assert.ok(world.now - began < LEASE_MS + 1000);
    });
  }

  it("reports quorum through corosync's API at once, and says why it is not ready", async () => {
    const { world } = await switchedSides();
    const program = new QuorumProgram(world, world.node(3));
    assert.ok(await world.runUntil(() => program.verdict?.quorate === true, LEASE_MS / 2));
    await world.run(50);
    assert.equal(clusterOf(world, 3).quorate, false);
    const { executive, log } = world.node(3);
    assert.equal(executive.database.get('runtime.state.ready')?.value, 0);
    assert.match(log.join('\n'), /depends on node 2, which has just started, .* absent node 1 to end/);
  });

  it('tells the engines of quorum once, when the lease has ended', async () => {
    const { world } = await switchedSides();
    const began = world.now;
    const told: [boolean, boolean][] = [];
    clusterOf(world, 3).onQuorum((quorate) => told.push([quorate, world.now - began >= LEASE_MS]));
    await world.run(2 * LEASE_MS);
    assert.deepEqual(told, [[true, true]]);
  });

  it('stops waiting when the absent voter joins', async () => {
    const world = await started(3);
    for (const id of world.ids) world.crash(id);
    world.start(1, 2);
    assert.equal(await servesAtOnce(world), false);
    world.start(3);
    assert.equal(await servesAtOnce(world), true);
  });

  it('does not wait if the node has run for as long as a lease lasts', async () => {
    const world = await started(3);
    for (const id of world.ids) world.crash(id);
    world.start(1);
    await world.run(LEASE_MS / 2);
    world.partition([1], [2], [3]);
    world.start(2);
    await world.run(LEASE_MS);
    world.heal();
    assert.equal(await servesAtOnce(world), true);
  });

  it('gets no quorum while an absent node without a vote holds a lock or answers reads', async () => {
    const world = await started(3, { nodelist: { 3: { quorum_votes: 0 } } });
    const holder = new Contender(world, 3);
    assert.ok(await world.runUntil(() => (holder.claim(), holder.holds)));
    world.partition([1, 2], [3]);
    for (const id of [1, 2]) world.restart(id);
    assert.ok(await world.runUntil(() => [1, 2].every((id) => clusterOf(world, id).quorate)));
    const absent = clusterOf(world, 3);
    assert.deepEqual([holder.holds, absent.quorate && absent.lease > 0], [false, false]);
  });
});

describe('A rolling restart', function () {
  this.timeout(300_000);

  for (const [nodes, down] of [
    [3, []],
    [5, []],
    [5, [5]],
  ] as const)
    it(`of ${nodes} nodes, of which ${down.length} are down, never waits for a lease`, async () => {
      const world = await started(nodes);
      for (const id of down) world.kill(id);
      await world.settled();
      for (const { id } of world.nodes) {
        world.leave(id);
        assert.ok(await world.runUntil(() => world.alive(id) === undefined));
        assert.equal(await servesAtOnce(world), true, `without node ${id}`);
        world.start(id);
        assert.equal(await servesAtOnce(world), true, `with node ${id}`);
      }
    });
});
