import { untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';

export const everyone = [1, 2, 3];

/** Factor by which timeouts are longer than elsewhere, because the machine is emulated and may share its processors. */
export const SLOWNESS = 12;
/** Milliseconds to wait for events whose speed does not matter. */
export const PATIENCE = 300_000;

/** The plan of a ring of three daemons with this transport. */
export function plan(transport: 'iba' | 'udpu') {
  return { transport, nodes: Array<'coteried'>(3).fill('coteried'), token: 3000, slowness: SLOWNESS };
}

export function others(...nodes: readonly number[]): number[] {
  return everyone.filter((node) => !nodes.includes(node));
}

export function agree(cluster: Cluster, ...nodes: readonly number[]): Promise<number> {
  return cluster.agree(nodes, PATIENCE);
}

/** Starts nodes and waits until their clients are connected. */
export async function start(cluster: Cluster, ...nodes: readonly number[]): Promise<void> {
  await cluster.start(...nodes);
  await untilNone(
    () => {
      const late = nodes.map((node) => cluster.node(node)).find(({ client }) => client.self === '');
      return late && `the client of node ${late.id} is not connected`;
    },
    `the start of ${nodes.join()}`,
    PATIENCE,
  );
}
