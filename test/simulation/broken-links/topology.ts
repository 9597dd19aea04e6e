import type { NodeId } from '@coterie/sdk';

export type Link = readonly [NodeId, NodeId];

/** Nodes, and the links between them that are broken in both directions. */
export interface Topology {
  readonly nodes: readonly NodeId[];
  readonly voters: readonly NodeId[];
  readonly broken: readonly Link[];
}

function subsets<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length }, (_, mask) => items.filter((_, i) => mask & (1 << i)));
}

/**
 * Returns every set of broken links that leaves a majority of the voters connected to each other.
 * @param roles a letter for each node, in the order of the ids: `v` for a voter, `n` for a non-voter
 */
export function topologies(roles: string): Topology[] {
  const nodes = Array.from(roles, (_, i) => i + 1);
  const voters = nodes.filter((id) => roles[id - 1] === 'v');
  const links = nodes.flatMap((a) => nodes.slice(a).map((b): Link => [a, b]));
  return subsets(links)
    .map((broken) => ({ nodes, voters, broken }))
    .filter((topology) => majorityCliques(topology).length > 0);
}

/** Returns the sets of nodes that have a majority of the voters, and no broken link. */
export function majorityCliques(topology: Topology): NodeId[][] {
  return subsets(topology.nodes).filter(
    (ids) =>
      isMajority(topology, ids) && !topology.broken.some((link) => link.every((id) => ids.includes(id))),
  );
}

export function votersAmong({ voters }: Topology, ids: readonly NodeId[]): number {
  return ids.filter((id) => voters.includes(id)).length;
}

export function isMajority(topology: Topology, ids: readonly NodeId[]): boolean {
  return 2 * votersAmong(topology, ids) > topology.voters.length;
}

export function nameOf({ broken }: Topology): string {
  return broken.map((link) => link.join('-')).join(' ');
}
