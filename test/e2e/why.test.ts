import assert from 'node:assert/strict';
import { describeWith, program } from '@coterie/test-support';
import type { Cluster } from '../interop/cluster.js';
import { coterie } from './cli.js';
import { withRing } from './with-ring.js';

const PATIENCE = 30_000;
const PLAN = { nodes: 3, token: 1000 };

async function restart(cluster: Cluster, id: number): Promise<void> {
  await cluster.node(id).stop();
  await cluster.start(id);
  await cluster.agree([1, 2, 3], PATIENCE);
}

/** The cause with which `coterie why` leads on a node, and the nodes that it blames. */
async function headline(cluster: Cluster, id: number): Promise<string> {
  const { output } = await coterie(cluster.node(id), 'why', '--json');
  const { cause, nodes } = JSON.parse(output) as { cause: string; nodes: number[] };
  return `${cause} ${nodes.join()}`;
}

describeWith([program('setpriv')], 'coterie why, after an earlier restart', function () {
  this.timeout(90_000);

  it('leads with the node that was killed', () =>
    withRing(PLAN, async (cluster) => {
      await restart(cluster, 3);
      await cluster.node(2).kill();
      await cluster.agree([1, 3], PATIENCE);
      for (const id of [1, 3]) assert.equal(await headline(cluster, id), 'crash 2');
    }));

  it('says "unknown" about a node that vanishes, until its history is back', () =>
    withRing(PLAN, async (cluster) => {
      await restart(cluster, 3);
      await cluster.node(3).die();
      await cluster.agree([1, 2], PATIENCE);
      assert.equal(await headline(cluster, 1), 'unknown 3');
      await cluster.start(3);
      await cluster.agree([1, 2, 3], PATIENCE);
      assert.equal(await headline(cluster, 1), 'crash 3');
    }));

  it('says on a fenced node that this node vanished', () =>
    withRing(PLAN, async (cluster) => {
      await restart(cluster, 1);
      await cluster.node(2).die();
      await cluster.agree([1, 3], PATIENCE);
      await cluster.start(2);
      await cluster.agree([1, 2, 3], PATIENCE);
      assert.equal(await headline(cluster, 2), 'crash 2');
    }));
});
