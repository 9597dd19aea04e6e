import { definePlugin } from '@coterie/sdk';
import type { Provision } from '@coterie/sdk/host';
import { cluster, type ClusterOptions, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';

/** A plugin without an engine. */
export function service(name: string, ...provides: readonly Provision[]): SimulatedPlugin {
  return { name, plugin: definePlugin({ provides }) };
}

/** A cluster on one ring. */
export async function started(options: ClusterOptions): Promise<SimulatedCluster> {
  const c = cluster(options);
  c.start();
  await c.settled();
  return c;
}
