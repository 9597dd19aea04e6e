import { setTimeout as delay } from 'node:timers/promises';
import { EtcdCluster } from './etcd-cluster.js';
import { median, print, printTable } from './report.js';
import { Ring, type Kind, type Network, type Programs } from './ring.js';
import { whileRunning } from './running.js';

/** Milliseconds between the start of a cluster and the kill, in which the last node finishes its start. */
const SETTLING = 1000;

type Column = Kind | 'etcd, follower' | 'etcd, leader';

export interface Failover {
  readonly network: Network;
  readonly nodes: readonly number[];
  readonly kinds: readonly (Kind | 'etcd')[];
  readonly rounds: number;
}

/** The longest time without a delivery after `kill -9` of one node. */
export interface Stall {
  readonly nodes: number;
  readonly kind: Column;
  readonly milliseconds: number;
}

/** Each kill gets a new cluster, which is alone on the machine. Prints the medians of all rounds. */
export async function measureFailover(
  { network, nodes: counts, kinds, rounds }: Failover,
  programs: Programs,
): Promise<Stall[]> {
  const columns = kinds.flatMap((kind): Column[] =>
    kind === 'etcd' ? ['etcd, follower', 'etcd, leader'] : [kind],
  );
  const stall = (kind: Column, nodes: number): Promise<number> =>
    kind === 'etcd, follower' || kind === 'etcd, leader'
      ? whileRunning(new EtcdCluster(nodes), (etcd) =>
          delay(SETTLING).then(() => etcd.stall(kind === 'etcd, leader' ? 'leader' : 'follower')),
        )
      : whileRunning(new Ring(kind, network, nodes, programs), (ring) =>
          delay(SETTLING).then(() => ring.stall()),
        );
  const stalls: Stall[] = [];
  for (let round = 1; round <= rounds; round++) {
    for (const nodes of counts) {
      for (const kind of columns) {
        const milliseconds = await stall(kind, nodes);
        print(`${nodes} nodes, ${kind}: no delivery for ${milliseconds.toFixed(1)} ms after kill -9`);
        stalls.push({ nodes, kind, milliseconds });
      }
    }
  }
  const row = (nodes: number) => (kind: Column) =>
    median(stalls.filter((one) => one.nodes === nodes && one.kind === kind).map((one) => one.milliseconds));
  printTable(
    `${network}: milliseconds without a delivery after kill -9 of one node`,
    'nodes',
    columns,
    new Map(counts.map((nodes) => [`${nodes}`, row(nodes)])),
  );
  return stalls;
}
