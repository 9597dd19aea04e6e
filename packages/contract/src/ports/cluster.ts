import type { Codec } from '../codec/codec.js';
import type { ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId, View } from '../ring.js';
import type { Agreement } from './agreement.js';
import { token } from './token.js';

/** The timeouts of failure detection, in milliseconds. The other members drop a silent node after the sum of both. */
export interface FailureTimeouts {
  /** The time until the token counts as lost. */
  readonly token: number;
  /** The time until a node that does not answer joins counts as failed. */
  readonly consensus: number;
}

/** The ring as an engine sees it. */
export interface Cluster {
  readonly nodeId: NodeId;
  /** The regular configuration installed last. Before the first one: this node alone, on ring `nodeId.0`. */
  readonly view: View;
  /** All nodes of the cluster, running or not. Undefined or empty if the configuration has no nodelist. */
  readonly nodes?: readonly NodeId[];
  /** True from the installation of a regular configuration to the end of its synchronisation. */
  readonly synchronising: boolean;
  /**
   * Whether the quorum provider finds this ring quorate. False until it has decided, and always true if there is no
   * provider.
   */
  readonly quorate: boolean;
  /**
   * The sequence number of the last quorate ring on which this node's engines ran. 0 or undefined if there was none
   * since the start, or there is no quorum provider.
   */
  readonly quorateIn?: number;
  /**
   * The timeouts in force, which `totem.failure_timeout` may have shortened, or repeated pauses lengthened. Undefined
   * if the executive is from an earlier release.
   */
  readonly failureTimeouts?: FailureTimeouts | undefined;
  /** The port that synchronisers use. Undefined for services below 64. */
  readonly agreement?: Agreement;
  /**
   * The wire version in which the engine sends its messages now: the latest that all members with the engine support.
   * The members agree on it at each synchronisation, from `wire` in their manifests. If they have no version in common,
   * the one that most of them support wins, and the others suspend the engine: it gets no messages and {@link
   * multicast} returns false. Always 1 for services below 64.
   */
  readonly wire: number;
  /**
   * Sends a message to the same engine on every member, including this node. All members get all messages in the same
   * order. The message consists of the service header, `value`, and a copy of `tail`.
   *
   * If a message without a tail fits into one packet (about 1,300 bytes), every member of the ring that delivers it
   * gets it. A ring change may interrupt any other message. For services from 64 on, the message is then sent again, so
   * that all members get it or none. For other services, and while a member runs a release that does not resend, only
   * the members that were present for its first packet get it.
   *
   * Returns false under backpressure: the send queue is full, and nothing was sent. Answer TRY_AGAIN, or use `Outbox`.
   */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Whether the send queue has room for a message of this size. */
  room(bytes: number): boolean;
  /**
   * Leaves the ring and stops this node's daemon. The log has the `reason`, and `coterie why` branches on the `code`.
   * With `asked`, the daemon exits as after SIGTERM. Otherwise its exit status says that an engine could not continue.
   */
  shutdown(reason: string, code?: ShutdownReason): void;
  /**
   * Calls `listener` whenever the provider's verdict has changed, and when an engine has asked for {@link quorate}
   * before there was one about the current ring. Returns a function that removes the listener.
   */
  onQuorum(listener: (quorate: boolean) => void): () => void;
}
export const Cluster = token<Cluster>('Cluster');

/** The port for engines that decide whether there is quorum (`provides: ["quorum-provider@1"]`). */
export interface QuorumControl {
  /**
   * Registers a provider, from its constructor. Returns whether `quorum.provider` names it. If not, the provider must
   * have `active: false` and decide nothing.
   * @throws CoterieError COTERIE_E_QUORUM_PROVIDER if another engine has the same name
   */
  provide(name: string): boolean;
  /**
   * The provider calls this after each synchronisation and whenever its verdict changes. `reason` explains the
   * verdict to people.
   */
  set(quorate: boolean, reason?: string): void;
  /** Whether the provider that the configuration names is loaded. */
  readonly provided: boolean;
  /** The reason from the last call of {@link set}. */
  readonly reason: string;
  /** Calls `listener` after each {@link set}. */
  onSet(listener: () => void): void;
  /**
   * Registers the active provider's forecast, which lets a node that is cut off lose quorum before it has a new ring.
   * Without a forecast, a node forms its new ring early if it has lost more than half of the members, and the provider
   * decides as usual.
   */
  forecast?(forecast: QuorumForecast): void;
}
export const QuorumControl = token<QuorumControl>('QuorumControl');

/** What the executive asks a quorum provider while a new ring is being formed. */
export interface QuorumForecast {
  /** Returns whether a ring of these nodes could be quorate, and true if in doubt. It must have no side effects. */
  possible(nodes: readonly NodeId[]): boolean;
  /**
   * Called when only these nodes are left, {@link possible} is false for them, and the others may form a quorate ring
   * at any moment. The provider must set its verdict to false until it has judged another ring.
   */
  resign(nodes: readonly NodeId[]): void;
}

/** The new ring, and the members that come from this node's previous ring. */
export interface SyncView extends View {
  /** Members of the transitional configuration that are in the new ring. Empty when the node has just started. */
  readonly transitional: readonly NodeId[];
}

/**
 * Brings an engine's state on all members into agreement after a change of the ring. When the regular configuration
 * is installed, the executive calls `init` of all engines. Then it takes one engine after the other, in order of
 * service number: it calls `process` until the result is `done`, waits until all members are there, and calls
 * `activate`. If the ring changes before that, it calls `abort` of every engine that has had `init` and not
 * `activate`.
 */
export interface Synchroniser {
  init(view: SyncView): void;
  /** Does a step of the synchronisation, and may multicast. Return `again` to be called again at the next token. */
  process(): 'done' | 'again';
  activate(): void;
  abort(): void;
  /** Called once, before the ring starts. */
  connect?(cluster: Cluster): void;
  /** Called before each of the engine's own delivery handlers. */
  delivered?(): void;
  /** Handlers for the synchroniser's own messages, in addition to those of the engine. */
  readonly deliveries?: readonly SyncDelivery[];
}

/** Handles message `fn` of the engine's service for a {@link Synchroniser}. Engines use {@link Delivery}. */
export interface SyncDelivery {
  readonly fn: number;
  readonly codec: Codec<unknown>;
  deliver(message: unknown, from: NodeId): void;
}
