import { setTimeout as delay } from 'node:timers/promises';
import { now } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import type { Scenario } from '@coterie/test-support/cluster/scenarios';
import { Prng } from '@coterie/testkit/simulation';

/** Milliseconds to wait for a common ring after all faults, in addition to the failover. */
const PATIENCE = 60_000;
/** Bytes of a message, and microseconds between two messages of a client. */
const LOAD = [2500, 20_000] as const;

/**
 * Causes faults of all kinds in quick succession, without waiting for a common ring between them. After the end of all faults,
 * the nodes must form one ring.
 *
 * @param seed determines the faults. Their effects still depend on the moment.
 */
export function storm(seconds: number, seed: number): Scenario {
  return {
    title: `forms one ring after ${seconds} s of overlapping faults (seed ${seed})`,
    async run(cluster) {
      const random = new Prng(seed);
      const end = now() + 1000 * seconds;
      cluster.load(...LOAD);
      while (now() < end) {
        await strike(cluster, random);
        await delay(random.next() * 2 * cluster.token);
      }
      await cluster.hosts.heal();
      for (const node of cluster.nodes) {
        if (node.running) node.resume();
        else await start(cluster, node.id);
      }
      await cluster.agree(
        cluster.nodes.map((node) => node.id),
        PATIENCE + cluster.failover,
      );
      await cluster.quiet();
    },
  };
}

/** Causes a fault, or ends one. */
async function strike(cluster: Cluster, random: Prng): Promise<void> {
  const node = random.pick(cluster.nodes);
  const kind = random.below(8);
  if (!node.running) return start(cluster, node.id);
  switch (kind) {
    case 0:
      return node.kill();
    case 1:
      // A paused daemon cannot leave.
      node.resume();
      return node.stop();
    case 2:
      return node.pause();
    case 3:
      return node.resume();
    case 4:
      return cluster.hosts.lose(node.id, 0.5 * random.next());
    case 5:
      return cluster.hosts.partition(...sides(cluster, random));
    default:
      for (const one of cluster.nodes) one.resume();
      return cluster.hosts.heal();
  }
}

async function start(cluster: Cluster, id: number): Promise<void> {
  await cluster.start(id);
  cluster.node(id).client.send(...LOAD);
}

function sides(cluster: Cluster, random: Prng): [number[], number[]] {
  const all = cluster.nodes.map((node) => node.id);
  const one = all.filter(() => random.next() < 0.5);
  return [one, all.filter((id) => !one.includes(id))];
}
