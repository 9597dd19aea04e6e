import type { NodeId } from '../ring.js';
import type { EpochConfig } from './epoch.js';

type Counts = (node: NodeId) => boolean;

export function most(nodes: readonly NodeId[], counts: Counts): boolean {
  return 2 * nodes.filter(counts).length > nodes.length;
}

/** Whether `counts` holds for a majority of the voters, and during joint consensus also of the next voters. */
export function mostVoters({ voters, next }: EpochConfig, counts: Counts): boolean {
  return most(voters, counts) && (next.length === 0 || most(next, counts));
}

/** Whether every majority of the voters includes a node for which `counts` holds. */
export function meetsEachMajority({ voters, next }: EpochConfig, counts: Counts): boolean {
  return [voters, next].every((nodes) => !most(nodes, (node) => !counts(node)));
}
