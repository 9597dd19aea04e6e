import { empty, sameRing, type Infer, type NodeId, type RingId } from '@coterie/sdk';
import { Channel, Connections, checkDaemonOptions, type DaemonOptions } from '@coterie/sdk/client';
import { checkOptions } from '@coterie/sdk/portable';
import type { Explanation } from './explanation.js';
import {
  Model,
  NodelistNotification,
  ProviderType,
  Quorate,
  QuorumEvent,
  QuorumNotification,
  QuorumRequest,
  Track,
  TrackFlags,
} from './quorum-wire.js';
import { Info, InfoFlag, InfoOf, SetExpected, SetVotes, VoteRequest } from './votequorum-wire.js';

const QUORUM = { service: 3, requests: QuorumRequest, plugin: '@coterie/engine-quorum' };
const VOTEQUORUM = { service: 5, requests: VoteRequest };

export type { Explanation, QuorumChange } from './explanation.js';

export type QuorumClientOptions = DaemonOptions;

/** Whether this node's partition is quorate, and the nodes that have joined and left since the previous state. */
export interface QuorumState {
  readonly quorate: boolean;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /**
   * The nodes that have joined since the previous state. A node that left and came back is listed both here and in
   * `left`.
   */
  readonly joined: readonly NodeId[];
  readonly left: readonly NodeId[];
}

/** The votes of a node as the local node knows them, and the local node's view of the cluster. */
export interface VoteInfo {
  readonly nodeId: NodeId;
  readonly state: 'member' | 'dead' | 'leaving';
  readonly votes: number;
  readonly expectedVotes: number;
  readonly highestExpected: number;
  readonly totalVotes: number;
  /** The number of votes needed for quorum. */
  readonly quorum: number;
  readonly flags: Readonly<Record<keyof typeof InfoFlag, boolean>>;
  readonly device: { readonly name: string; readonly votes: number };
}

/**
 * A client that queries and watches the quorum service. If votequorum is the quorum provider, the client can also read
 * and change votes. Every method can throw the errors of `Connection.call`.
 */
export class QuorumClient implements AsyncDisposable {
  private votequorum: Promise<Channel> | undefined;

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: QuorumClientOptions = {}): Promise<QuorumClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new QuorumClient(connections, await Channel.open(connections, QUORUM, signal));
  }

  /** Returns whether this node's partition is quorate, which means that it has enough votes to act. */
  async quorate(): Promise<boolean> {
    const { quorate } = await this.channel.ask(QuorumRequest.quorate, empty, undefined, Quorate);
    return quorate !== 0;
  }

  /** Returns whether a quorum provider is in use. Without a provider, every partition is quorate. */
  async hasProvider(): Promise<boolean> {
    const { type } = await this.channel.ask(QuorumRequest.type, empty, undefined, ProviderType);
    return type !== 0;
  }

  /**
   * Yields the current quorum state, and then each new state. Each loop uses its own connection. The loop ends when
   * this client is closed, and throws the reason if the connection to the daemon is lost.
   */
  watch(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<QuorumState, void> {
    const own = new Connections(this.connections);
    return own.loop(this.states(own, checkOptions(options, { signal: 'signal' })));
  }

  /** Explains why this node's partition is or is not quorate, and what would change that. */
  async explain(): Promise<Explanation> {
    const { ExplanationText } = await import('./explanation.js');
    return this.channel.ask(QuorumRequest.explain, empty, undefined, ExplanationText);
  }

  /**
   * Returns the votes of a node, by default the local node.
   * @throws ServiceError NOT_EXIST if the node has never been a ring member
   */
  async info(nodeId: NodeId = 0): Promise<VoteInfo> {
    const votes = await this.voting();
    const info = await votes.ask(VoteRequest.info, InfoOf, { nodeId }, Info);
    const { deviceName, deviceVotes, flags, state, ...numbers } = info;
    return {
      ...numbers,
      state: state === 1 ? 'member' : state === 2 ? 'dead' : 'leaving',
      flags: readFlags(flags),
      device: { name: deviceName, votes: deviceVotes },
    };
  }

  /**
   * Sets the number of expected votes.
   * @throws ServiceError INVALID_PARAM if the ring members have more votes than that number, or if the partition would
   * lose quorum
   */
  async setExpected(votes: number): Promise<void> {
    await (await this.voting()).call(VoteRequest.setExpected, SetExpected, { votes }, empty);
  }

  /**
   * Sets the votes of a node.
   * @throws ServiceError NAME_NOT_FOUND if the node is unknown, or INVALID_PARAM if the partition would lose quorum
   */
  async setVotes(nodeId: NodeId, votes: number): Promise<void> {
    await (await this.voting()).call(VoteRequest.setVotes, SetVotes, { votes, nodeId }, empty);
  }

  async close(): Promise<void> {
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async *states(
    own: Connections,
    options: { readonly signal?: AbortSignal },
  ): AsyncGenerator<QuorumState, void> {
    const connection = await own.connect(QUORUM, options.signal);
    const nodelists: Infer<typeof NodelistNotification>[] = [];
    connection.on(QuorumEvent.nodelist, NodelistNotification, (nodelist) => nodelists.push(nodelist));
    const verdicts = connection.events(QuorumEvent.quorum, QuorumNotification, options);
    await connection.call(QuorumRequest.modelType, Model, { model: 1 }, ProviderType);
    await connection.call(QuorumRequest.trackStart, TrackFlags, { flags: Track.changes }, empty);
    let known: readonly NodeId[] = [];
    for await (const { quorate, ring, members } of verdicts) {
      // An interrupted synchronisation leaves a node list without a verdict. That node list counts for the next
      // verdict.
      const upTo = nodelists.findLastIndex((nodelist) => sameRing(nodelist.ring, ring));
      const since = nodelists.splice(0, upTo + 1);
      const joined = members.filter((id) => since.some((nodelist) => nodelist.joined.includes(id)));
      const left = known.filter((id) => since.some((nodelist) => nodelist.left.includes(id)));
      known = members;
      yield { quorate: quorate !== 0, ring, members, joined, left };
    }
  }

  /** Connects to votequorum. Throws ServiceError with NOT_EXIST if it is not the provider. */
  private voting(): Promise<Channel> {
    this.votequorum ??= Channel.open(this.connections, VOTEQUORUM).catch((error: unknown) => {
      this.votequorum = undefined;
      throw error;
    });
    return this.votequorum;
  }
}

function readFlags(flags: number): VoteInfo['flags'] {
  const bits = Object.entries(InfoFlag).map(([name, bit]) => [name, (flags & bit) !== 0]);
  return Object.fromEntries(bits) as Record<keyof typeof InfoFlag, boolean>;
}
