import type { QuorumChange, VoteInfo } from '../client.js';

/** A node that can join or leave, and its votes. */
type Candidate = Pick<VoteInfo, 'nodeId' | 'votes'>;

/**
 * Describes an event that would change whether the node is quorate. The service names one set of nodes that is enough.
 * If any other set of that size is enough too, the text says so.
 * @param candidates all nodes that can join, or leave
 * @param onlyVotesCount whether no option of votequorum prefers some nodes to others
 */
export function describeChange(
  { what, nodes, votes }: QuorumChange,
  candidates: readonly Candidate[],
  onlyVotesCount: boolean,
): string {
  switch (what) {
    case 'join':
    case 'loss': {
      const [one, several] = what === 'join' ? ['joins', 'join'] : ['leaves', 'leave'];
      if (nodes.length === 1) return `node ${nodes[0]} ${one}`;
      if (nodes.length === candidates.length) return `nodes ${listed(nodes)} ${several}`;
      const anyWillDo = onlyVotesCount && candidates.every((each) => each.votes === candidates[0]?.votes);
      return anyWillDo
        ? `any ${nodes.length} of the nodes ${listed(candidates.map(({ nodeId }) => nodeId))} ${several}`
        : `${nodes.length} nodes ${several}, for example ${listed(nodes)}`;
    }
    case 'cancel-wait-for-all':
      return 'the key quorum.cancel_wait_for_all is set to 1';
    case 'expected-votes':
      return `the cluster expects only ${votes} votes: coterie quorum expected ${votes}`;
  }
}

function listed(nodes: readonly number[]): string {
  return `${nodes.slice(0, -1).join(', ')} and ${nodes.at(-1)}`;
}
