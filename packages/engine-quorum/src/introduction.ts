import type { Outbox } from '@coterie/sdk';
import type { Votes } from './votes.js';
import { Fn, NodeInfo } from './wire.js';

/** Sends this node's votes and state to the members. */
export class Introduction {
  constructor(
    private readonly votes: Votes,
    private readonly outbox: Outbox,
  ) {}

  self(): void {
    const { nodeId, votes, expectedVotes, flags } = this.votes.self;
    this.outbox.send(Fn.nodeInfo, NodeInfo, { nodeId, votes, expectedVotes, flags });
  }

  device(): void {
    const { votes } = this.votes.nodes.device;
    this.outbox.send(Fn.nodeInfo, NodeInfo, { nodeId: 0, votes, expectedVotes: 0, flags: 0 });
  }
}
