import type { NodeId } from '@coterie/sdk';
import type { AbsentNode } from './explain.js';
import { NodeFlag, NodeState } from './nodes.js';
import type { Votes } from './votes.js';

/**
 * Returns whether a ring of these nodes could be quorate. It is optimistic about what is not known yet: a registered
 * quorum device casts its vote, and nodes that have not reported have the votes of the nodelist.
 */
export function mayBeQuorate(votes: Votes, nodes: readonly NodeId[], listed: readonly AbsentNode[]): boolean {
  if (votes.masterWins) return true;
  const copy = votes.copy();
  const { self } = copy;
  if ((self.flags & NodeFlag.deviceRegistered) !== 0) self.flags |= NodeFlag.deviceCastsVote;
  copy.install({ ring: copy.ring, members: nodes });
  for (const id of nodes) {
    const known = copy.nodes.get(id);
    if (known?.state === NodeState.member) continue;
    const theirs = Math.max(known?.votes ?? 0, listed.find(({ nodeId }) => nodeId === id)?.votes ?? 1);
    copy.takeReport(id, { votes: theirs, expectedVotes: self.expectedVotes, flags: 0 });
  }
  copy.settle();
  return copy.quorate;
}
