import { inject, type NodeId, type VoteCount, type Votes as VotesPort } from '@coterie/sdk';
import { wrongArgument } from '@coterie/sdk/portable';
import { NodeFlag } from './nodes.js';
import { Primary, type PrimaryComponent } from './primary.js';
import type { Votes } from './votes.js';

/** Provides the votes to other plugins. */
export class CountedVotes implements VotesPort {
  constructor(@inject(Primary) private readonly primary: PrimaryComponent) {}

  count(): VoteCount | undefined {
    return this.primary.countVotes?.();
  }

  quorateWithout(nodes: readonly NodeId[]): boolean {
    if (!nodes?.every?.(Number.isInteger))
      throw wrongArgument('nodes', 'an array of node ids as numbers', nodes);
    return this.primary.quorateWithout?.(nodes) ?? true;
  }

  device(): ReturnType<Required<VotesPort>['device']> {
    return this.primary.device?.();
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
    members: new Map(members.map((node) => [node.nodeId, node.votes])),
    device,
    byMajority: votes.rules.byMajority === true && !device && members.every((node) => node.votes <= 1),
  };
}
