import { inject, type VoteCount, type Votes as VotesPort } from '@coterie/sdk';
import { NodeFlag } from './nodes.js';
import { Primary, type PrimaryComponent } from './primary.js';
import type { Votes } from './votes.js';

/** Provides the votes to other plugins. */
export class CountedVotes implements VotesPort {
  constructor(@inject(Primary) private readonly primary: PrimaryComponent) {}

  count(): VoteCount | undefined {
    return this.primary.countVotes?.();
  }
}

export function countVotes(votes: Votes): VoteCount {
  const { self, nodes, quorum } = votes;
  const { totalVotes, highestExpected } = votes.tally();
  const members = nodes.members;
  const device = (self.flags & NodeFlag.deviceRegistered) !== 0 ? nodes.device.votes : undefined;
  return {
    expected: self.expectedVotes,
    highestExpected,
    total: totalVotes,
    needed: quorum,
    members: new Map(members.map(({ nodeId, votes }) => [nodeId, votes])),
    device,
    byMajority: votes.rules.byMajority === true && !device && members.every((node) => node.votes <= 1),
  };
}
