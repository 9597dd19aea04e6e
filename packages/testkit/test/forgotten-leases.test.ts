/* What a whole node tells its wait for forgotten leases: the rules of quorum, its pauses, goodbyes and its folder. */
import assert from 'node:assert/strict';
import { Cluster, definePlugin, inject, ServiceEngine, type NodeId } from '@coterie/sdk';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';

const TOKEN_MS = 1000;
const LEASE_MS = 2200;

@ServiceEngine({ name: 'probe', service: 2000 })
class Probe {
  constructor(@inject(Cluster) readonly cluster: Cluster) {}
}

/** Empty plugins replace cpg and confdb, which would only cost time. */
const plugins = [
  ...['cpg', 'confdb'].map((name) => ({ name, plugin: definePlugin({}) })),
  { name: 'probe', plugin: definePlugin({ engines: [Probe] }) },
];

/** @param votes the votes of the nodes 1, 2 and so on */
function clusterOf(votes: number[], quorum = {}, options: Partial<ClusterOptions> = {}): SimulatedCluster {
  return cluster({
    nodes: votes.length,
    plugins,
    nodelist: Object.fromEntries(votes.map((count, at) => [at + 1, { quorum_votes: count }])),
    config: {
      totem: { token: TOKEN_MS, token_coefficient: 0, token_linger: 0 },
      quorum: { provider: 'corosync_votequorum', ...quorum },
    },
    ...options,
  });
}

/** Runs until the rings have formed, and no lease from before is left. */
const rest = (c: SimulatedCluster): Promise<void> => c.run(2 * LEASE_MS + 200);

async function whole(...args: Parameters<typeof clusterOf>): Promise<SimulatedCluster> {
  const c = clusterOf(...args);
  c.start();
  await rest(c);
  return c;
}

/** Restarts nodes, and returns whether the engines of this ring then have to wait for quorum. */
async function waits(c: SimulatedCluster, restarted: NodeId[], ring: NodeId[]): Promise<boolean> {
  c.partition(ring, ...c.ids.filter((id) => !ring.includes(id)).map((id) => [id]));
  for (const id of restarted) c.restart(id);
  const hasFormed = (): boolean =>
    ring.every((id) => c.node(id).synchronised && c.node(id).view!.members.join() === ring.join());
  assert.ok(await c.runUntil(hasFormed));
  const formedAt = c.now;
  assert.ok(await c.runUntil(() => c.node(1).engine(Probe).cluster.quorate, 2 * LEASE_MS));
  return c.now - formedAt > 200;
}

describe('A ring with a node that has just started', () => {
  it('waits for a non-voter that is cut off, and not for one that the voters have outlasted', async () => {
    const c = await whole([1, 1, 0]);
    assert.equal(await waits(c, [1, 2], [1, 2]), true);
    await rest(c);
    assert.equal(await waits(c, [1, 2], [1, 2]), false);
  });

  for (const [end, isAwaited] of [
    ['leave', false],
    ['crash', true],
  ] as const)
    it(`${isAwaited ? 'waits' : 'does not wait'} for a non-voter whose ${end} a voter without quorum has seen`, async () => {
      const c = await whole([1, 1, 0]);
      c.kill(2);
      await c.run(500);
      c[end](3);
      await rest(c);
      assert.equal(await waits(c, [1, 2], [1, 2]), isAwaited);
    });

  it('waits beside a majority that was not serving only if a minority can have quorum', async () => {
    for (const isPossible of [false, true]) {
      const c = clusterOf([1, 1, 1, 0], { last_man_standing: Number(isPossible) });
      c.partition([1], [2], [3], [4]);
      c.start(1, 2);
      await rest(c);
      assert.equal(await waits(c, [4], [1, 2, 4]), isPossible);
    }
  });

  it('waits although half of the votes remember only if the other half can have quorum', async () => {
    for (const isPossible of [false, true]) {
      const c = await whole([1, 1, 0], { auto_tie_breaker: Number(isPossible) });
      c.partition([1], [2], [3]);
      await rest(c);
      assert.equal(await waits(c, [1], [1, 2]), isPossible);
    }
  });

  it('waits beside nodes that were serving only if one of them has been paused', async () => {
    for (const isPaused of [false, true]) {
      const c = await whole([1, 1, 1, 1], { auto_tie_breaker: 1 });
      for (const id of [4, 3]) await (c.leave(id), c.run(500));
      if (isPaused) c.node(2).process.pause(0.9 * TOKEN_MS);
      await c.run(TOKEN_MS);
      assert.equal(await waits(c, [3], [1, 2, 3]), isPaused);
    }
  });
});
