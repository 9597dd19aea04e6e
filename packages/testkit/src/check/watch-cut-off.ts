import type { SimulatedCluster } from '../simulation/cluster.js';
import { CutOffChecker } from './cut-off-checker.js';

/**
 * Attaches a `CutOffChecker` (property Q8) to the cluster's trace, and gives it the access to the network and the
 * processes that it needs. The checker examines the notifications that each `QuorumProgram` receives.
 */
export function watchCutOff(world: SimulatedCluster): void {
  const checker = new CutOffChecker({
    cut: (from, to) => !world.network.passes(from, to, world.links),
    pausedSince: (node, at) => world.node(node).process.pausedUntil >= at,
    hasClients: (node) => world.node(node).clients.size > 0,
  });
  world.trace.attach(checker);
}
