import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { describeWith, now, program, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import type { ClusterNode } from '@coterie/test-support/cluster/nodes';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 30_000;

/** Milliseconds that an entry lives after a restart of all nodes, which `end` has ended `after` milliseconds of its `ttl`. */
async function lifeAfterRestart(
  cluster: Cluster,
  { ttl, after }: { readonly ttl: number; readonly after: number },
  end: (node: ClusterNode) => Promise<void>,
): Promise<number> {
  const { runDir } = cluster.node(1);
  {
    await using client = await CheckpointsClient.connect({ runDir });
    const table = await client.open('sessions', { durable: true });
    await table.set('long', Buffer.from('v'), { ttl: 600_000 });
    await table.set('short', Buffer.from('v'), { ttl });
  }
  await delay(after);
  await Promise.all(cluster.nodes.map(end));
  const ids = cluster.nodes.map(({ id }) => id);
  await cluster.start(...ids);
  await cluster.agree(ids, PATIENCE);
  const back = now();
  await using client = await CheckpointsClient.connect({ runDir });
  const table = await client.open('sessions', { durable: true });
  await untilNone(
    async () => ((await table.get('short')) ? 'it is there' : undefined),
    'the expiry',
    PATIENCE,
  );
  const life = now() - back;
  assert.ok(await table.get('long', { fresh: true }));
  return life;
}

describeWith([program('setpriv')], 'the ttl of a durable entry', function () {
  this.timeout(120_000);

  it('continues from where it was at an orderly stop', () =>
    withRing({ nodes: 1 }, async (cluster) => {
      const life = await lifeAfterRestart(cluster, { ttl: 10_000, after: 7000 }, (node) => node.stop());
      assert.ok(life < 5000, `it had 3 s left, and lived for ${life} ms`);
    }));

  it('goes back by no more than the interval of its commits when all nodes are killed', () =>
    withRing({ nodes: 3 }, async (cluster) => {
      const life = await lifeAfterRestart(cluster, { ttl: 17_000, after: 14_000 }, (node) => node.die());
      assert.ok(life < 10_000, `it had 7 s left at the last commit, and lived for ${life} ms`);
    }));
});
