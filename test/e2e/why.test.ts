import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describeWith, program, until } from '@coterie/test-support';
import { coterie, coterieLine } from '@coterie/test-support/cluster/cli';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { withRing } from '@coterie/test-support/cluster/with-ring';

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

const stateOf = (cluster: Cluster, id: number): string => join(cluster.node(id).runDir, '../state');

/** What `coterie why` prints on a node whose daemon does not run. */
function whyWithoutDaemon(cluster: Cluster, id: number, ...args: readonly string[]): string {
  const [env, ...rest] = coterieLine(cluster.node(id), 'why', ...args);
  return execFileSync(env!, [`STATE_DIRECTORY=${stateOf(cluster, id)}`, ...rest], { encoding: 'utf8' });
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

  it('says on a fenced node that this node vanished, before and after its daemon has started again', () =>
    withRing(PLAN, async (cluster) => {
      await restart(cluster, 1);
      await until(
        async () => (await headline(cluster, 2)) === 'goodbye 1',
        'the restart in the history',
        PATIENCE,
        1000,
      );
      await cluster.node(2).die();
      await cluster.agree([1, 3], PATIENCE);
      const folder = ['--state-dir', stateOf(cluster, 2)];
      for (const args of [[], [...folder, stateOf(cluster, 3)]]) {
        const said = whyWithoutDaemon(cluster, 2, ...args);
        assert.match(said, /^\S*node ?-?2 vanished without a leave message/m);
        assert.doesNotMatch(said, /cleanly/);
      }
      // The folder alone could also be a copy from a running node.
      assert.match(whyWithoutDaemon(cluster, 2, ...folder), /ends without a shutdown/);
      await cluster.start(2);
      await cluster.agree([1, 2, 3], PATIENCE);
      assert.equal(await headline(cluster, 2), 'crash 2');
    }));
});
