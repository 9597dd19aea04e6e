import type { NodeId } from '@coterie/sdk';
import { NodeFlag, NodeState } from './nodes.js';
import type { Votes } from './votes.js';

/** A listed node that is not a member, and the votes that it would add. */
export interface AbsentNode {
  readonly nodeId: NodeId;
  readonly votes: number;
}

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

/** Returns whether this node stays quorate when these members stop, if its quorum device votes as it does now. */
export function isQuorateWithout(votes: Votes, nodes: readonly NodeId[], downscales: boolean): boolean {
  const copy = votes.copy();
  for (const node of downscales ? copy.nodes.members : [])
    if (nodes.includes(node.nodeId))
      copy.takeReport(node.nodeId, { ...node, flags: node.flags | NodeFlag.leaving });
  copy.install({ ring: copy.ring, members: copy.members.filter((id) => !nodes.includes(id)) });
  copy.settle();
  return copy.quorate;
}

/** Returns whether the nodes outside the ring would be quorate with the votes of the quorum device. */
export function isContested(
  { nodes, self, quorum, masterWins }: Votes,
  absent: readonly AbsentNode[],
): boolean {
  const sum = (voters: readonly AbsentNode[]): number => voters.reduce((all, { votes }) => all + votes, 0);
  // The expected votes lack those of the device until all nodes have met, and there may be no nodelist.
  const theirs = Math.max(sum(absent), self.expectedVotes - sum(nodes.members) - nodes.device.votes);
  return theirs > 0 && (masterWins || theirs + nodes.device.votes >= quorum);
}
