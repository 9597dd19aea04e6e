import type { NodeId } from '@coterie/sdk';
import type { Explanation, QuorumChange } from './explanation.js';
import { isQuorateWithout, type AbsentNode } from './forecast.js';
import type { Votes } from './votes.js';

/**
 * Simulates on a copy what each event would change: the arrival of each absent node, and the loss of each member. If no
 * single event would change anything, it finds the smallest group of nodes that would.
 */
export function explain(votes: Votes, absent: readonly AbsentNode[]): Explanation {
  const { quorate, reason } = votes;
  return { quorate, reason, changes: quorate ? losses(votes) : gains(votes, absent) };
}

function losses(votes: Votes): QuorumChange[] {
  const others = votes.nodes.members
    .filter((node) => node !== votes.self)
    .sort((a, b) => b.votes - a.votes)
    .map(({ nodeId }) => nodeId);
  const lost = (nodes: readonly NodeId[]) => !isQuorateWithout(votes, nodes, false);
  return fewest(others, lost).map((nodes) => ({ what: 'loss', nodes }));
}

function gains(votes: Votes, absent: readonly AbsentNode[]): QuorumChange[] {
  const strongest = [...absent].sort((a, b) => b.votes - a.votes);
  const gained = (nodes: readonly AbsentNode[]) => together(votes, nodes).quorate;
  const changes: QuorumChange[] = fewest(strongest, gained).map((nodes) => ({
    what: 'join',
    nodes: nodes.map(({ nodeId }) => nodeId),
  }));
  if (votes.waitingForAll) {
    const copy = votes.copy();
    copy.cancelWaitForAll();
    if (copy.quorate) changes.push({ what: 'cancel-wait-for-all', nodes: [] });
  }
  const { totalVotes } = votes.tally();
  const copy = votes.copy();
  copy.setExpected(totalVotes);
  if (totalVotes > 0 && copy.quorate) changes.push({ what: 'expected-votes', nodes: [], votes: totalVotes });
  return changes;
}

/** Returns each element that is enough by itself, or else the shortest prefix of the list that is enough, if any. */
function fewest<T>(all: readonly T[], enough: (some: readonly T[]) => boolean): T[][] {
  const alone = all.filter((each) => enough([each]));
  if (alone.length > 0) return alone.map((each) => [each]);
  for (let count = 2; count <= all.length; count++) {
    const first = all.slice(0, count);
    if (enough(first)) return [first];
  }
  return [];
}

function together(votes: Votes, nodes: readonly AbsentNode[]): Votes {
  const copy = votes.copy();
  const members = [...copy.members, ...nodes.map(({ nodeId }) => nodeId)].sort((a, b) => a - b);
  copy.install({ ring: copy.ring, members });
  for (const { nodeId, votes: theirs } of nodes) {
    copy.takeReport(nodeId, { votes: theirs, expectedVotes: copy.self.expectedVotes, flags: 0 });
  }
  copy.settle();
  return copy;
}
