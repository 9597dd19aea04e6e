import type { Codec } from '../codec/codec.js';
import type { ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId, View } from '../ring.js';
import type { Agreement } from './agreement.js';
import { token } from './token.js';

/** Milliseconds. The other members give up a node that has fallen silent after the sum of both. */
export interface FailureTimeouts {
  /** Until the token counts as lost. */
  readonly token: number;
  /** Until a node that does not answer joins counts as failed. */
  readonly consensus: number;
}

/** The ring as an engine sees it. */
export interface Cluster {
  readonly nodeId: NodeId;
  /** The regular configuration installed last. Before the first one: this node alone, on ring `nodeId.0`. */
  readonly view: View;
  /** All nodes of the cluster, whether they run or not. Undefined or empty: the configuration does not list them. */
  readonly nodes?: readonly NodeId[];
  /** True from the installation of a regular configuration to the end of its synchronisation. */
  readonly synchronising: boolean;
  /** The verdict of the quorum provider about this ring, and false until it has given one. True if there is no provider. */
  readonly quorate: boolean;
  /**
   * The sequence of the last ring with quorum on which the engines of this node have worked. 0 or undefined: there was
   * none since the start, or there is no quorum provider.
   */
  readonly quorateIn?: number;
  /** Those in force, which `totem.failure_timeout` may have shortened, or repeated pauses lengthened. Undefined: the executive is of an earlier release. */
  readonly failureTimeouts?: FailureTimeouts | undefined;
  /** For synchronisers. Undefined for services below 64. */
  readonly agreement?: Agreement;
  /**
   * The version in which the engine sends its messages now: the latest that all members with the engine speak. The
   * members agree on it at each synchronisation, from `wire` in their manifests. If they have no version in common,
   * the one that most of them speak wins, and the others suspend the engine: it gets no messages and {@link
   * multicast} returns false. Always 1 for services below 64.
   */
  readonly wire: number;
  /**
   * Sends a message to the same engine on every member, this node included. All members get all messages in the same
   * order. The message is the service header, `value`, then `tail`, which is copied. If a message without a tail fits
   * into a packet (some 1,300 bytes), every member of the ring that delivers it gets it. A change of the ring may cut
   * any other message. Of services from 64 on, the message is then sent again, so that all members get it or none. Of
   * others, and while a member runs a release that does not do so, only those members get it that were there when its
   * first packet was sent.
   * False is backpressure: the send queue is full, and nothing was sent. Answer TRY_AGAIN, or use `Outbox`.
   */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Does the send queue have room for a message of so many bytes? */
  room(bytes: number): boolean;
  /**
   * Leaves the ring and stops this node's daemon. The log has the `reason`, and `coterie why` branches on the `code`. With
   * `asked`, the daemon exits as after SIGTERM. Otherwise its exit status says that an engine could not go on.
   */
  shutdown(reason: string, code?: ShutdownReason): void;
  /**
   * Calls `listener` whenever the provider's verdict has changed, and when an engine has asked for {@link quorate} before
   * there was one about the present ring. Returns the function that removes the listener.
   */
  onQuorum(listener: (quorate: boolean) => void): () => void;
}
export const Cluster = token<Cluster>('Cluster');

/** For engines that decide whether there is quorum (`provides: ["quorum-provider@1"]`). */
export interface QuorumControl {
  /**
   * For the constructor of a provider: does `quorum.provider` name it? If not, the provider has `active: false` and
   * decides nothing.
   * @throws CoterieError COTERIE_E_QUORUM_PROVIDER if another engine has the same name
   */
  provide(name: string): boolean;
  /**
   * The provider calls this after each synchronisation and whenever its verdict changes. `reason` explains the
   * verdict to people.
   */
  set(quorate: boolean, reason?: string): void;
  /** True: the provider that the configuration names is there. */
  readonly provided: boolean;
  /** The reason given to {@link set} last. */
  readonly reason: string;
  /** Calls `listener` after each {@link set}. */
  onSet(listener: () => void): void;
  /**
   * For the active provider: lets a node that is cut off lose quorum before it has a new ring. Without a forecast, a node
   * forms its new ring early if it has lost more than half of the members, and the provider decides as usual.
   */
  forecast?(forecast: QuorumForecast): void;
}
export const QuorumControl = token<QuorumControl>('QuorumControl');

/** What the executive asks a quorum provider while a new ring is being formed. */
export interface QuorumForecast {
  /** Could a ring of these nodes be quorate? True in case of doubt. It must have no side effects. */
  possible(nodes: readonly NodeId[]): boolean;
  /**
   * Only these nodes are left, {@link possible} is false for them, and the others may go on at any moment. The provider sets
   * its verdict to false, and keeps it so until it has judged another ring.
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
  /** It may multicast. `again`: the executive calls it once more at the next token. */
  process(): 'done' | 'again';
  activate(): void;
  abort(): void;
  /** Called once, before the ring starts. */
  connect?(cluster: Cluster): void;
  /** Called before each of the engine's own delivery handlers. */
  delivered?(): void;
  /** Messages of synchronisation itself, besides the engine's own. */
  readonly deliveries?: readonly SyncDelivery[];
}

/** Handles message `fn` of the engine's service for a {@link Synchroniser}. Engines use {@link Delivery}. */
export interface SyncDelivery {
  readonly fn: number;
  readonly codec: Codec<unknown>;
  deliver(message: unknown, from: NodeId): void;
}
