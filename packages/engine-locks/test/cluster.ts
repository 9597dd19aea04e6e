import type { EngineDefinition } from '@coterie/sdk/define';
import { pluginIn, cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { Program } from './program.js';

const plugin = await pluginIn(new URL('..', import.meta.url));

/** A cluster on one ring whose nodes run the engine. */
export async function started(
  options: ClusterOptions,
  ...more: readonly EngineDefinition[]
): Promise<SimulatedCluster> {
  const c = cluster({ plugins: [plugin, ...more], ...options });
  c.start();
  await c.settled();
  return c;
}

export function program(c: SimulatedCluster, node: number): Program {
  return new Program(c.node(node));
}
