import type { Client, Clients, RingId } from '@coterie/sdk';
import type { PrimaryComponent } from './primary.js';
import type { Votes } from './votes.js';
import { ExpectedVotesChange, NodelistChange, QuorumChange, VoteEvent } from './votequorum-wire.js';

/** The quorum device in a list of nodes. corosync always shows its state as 0. */
const DEVICE = { nodeId: 0, state: 0 };

/** Sends changes to the clients of votequorum that track them. */
export class VoteTrackers {
  /** The ring of the last node list, and the states of the nodes in the last event about quorum. */
  private sentRing: RingId | undefined;
  private sentStates = '';

  constructor(
    private readonly clients: Clients<bigint | undefined>,
    private readonly votes: Votes,
    private readonly primary: Pick<PrimaryComponent, 'verdict'>,
    private readonly deviceRegistered: () => boolean,
  ) {}

  isTracking(client: Client): boolean {
    return client.state !== undefined;
  }

  /** @param context a value of the client, which each event returns to it */
  start(client: Client, context: bigint): void {
    client.state = context;
  }

  stop(client: Client): void {
    client.state = undefined;
  }

  /** Sends the current state to one client. The methods below send changes to all clients that track them. */
  sendCurrent(client: Client, context: bigint): void {
    this.sendNodelist(client, context);
    this.sendQuorum(client, context);
  }

  /** Clients get the node list of each ring once. */
  nodelistChanged(): void {
    if (this.sentRing === this.votes.ring) return;
    this.sentRing = this.votes.ring;
    for (const [client, context] of this.trackers()) this.sendNodelist(client, context);
  }

  quorumChanged(): void {
    this.sentStates = this.states();
    for (const [client, context] of this.trackers()) this.sendQuorum(client, context);
  }

  /** Clients know the verdict, but may have got it before all members had reported. */
  statesMayHaveChanged(): void {
    if (this.sentStates !== this.states()) this.quorumChanged();
  }

  expectedVotesChanged(): void {
    const { expectedVotes } = this.votes.self;
    for (const [client, context] of this.trackers()) {
      client.dispatch(VoteEvent.expectedVotes, ExpectedVotesChange, { context, expectedVotes });
    }
  }

  private states(): string {
    return Array.from(this.votes.nodes, ({ nodeId, state }) => `${nodeId}:${state}`).join();
  }

  private sendQuorum(client: Client, context: bigint): void {
    const nodes = this.deviceRegistered() ? [...this.votes.nodes, DEVICE] : [...this.votes.nodes];
    const quorate = this.primary.verdict.quorate ? 1 : 0;
    client.dispatch(VoteEvent.quorum, QuorumChange, { quorate, context, nodes });
  }

  private sendNodelist(client: Client, context: bigint): void {
    const { ring, members } = this.votes;
    client.dispatch(VoteEvent.nodelist, NodelistChange, { context, ring, members });
  }

  private *trackers(): Generator<[Client, bigint]> {
    for (const client of this.clients) if (client.state !== undefined) yield [client, client.state];
  }
}
