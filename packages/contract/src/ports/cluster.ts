import type { Codec } from '../codec/codec.js';
import type { ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId, View } from '../ring.js';
import type { Agreement } from './agreement.js';
import { token } from './token.js';

/**
 * The timeouts for failure detection, in milliseconds. The other members evict a silent node after the sum of the two
 * timeouts.
 */
export interface FailureTimeouts {
  /** The time after which the token is considered lost. */
  readonly token: number;
  /** The time after which a node that does not answer join messages is considered failed. */
  readonly consensus: number;
}

/** The port through which an engine observes the ring and sends messages to it. */
export interface Cluster {
  readonly nodeId: NodeId;
  /**
   * The most recently installed ring and its members. Until the first ring is installed, the view contains only this
   * node, and the ring id is `nodeId.0`.
   */
  readonly view: View;
  /**
   * The ids of all nodes of the cluster, whether or not they are running. Undefined or empty if the configuration has
   * no nodelist.
   */
  readonly nodes?: readonly NodeId[];
  /** True from the moment when a new ring is installed until its synchronisation has finished. */
  readonly synchronising: boolean;
  /**
   * Whether the quorum provider considers the current ring quorate. It is false until the provider has decided. Without
   * a provider it is true, unless the nodelist has several nodes and the engine replicates a state without `merge`.
   */
  readonly quorate: boolean;
  /**
   * The sequence number of the last quorate ring on which this node's engines ran. It is 0 or undefined if there has
   * been no such ring since the node started, or if there is no quorum provider.
   */
  readonly quorateIn?: number;
  /**
   * The timeouts that currently apply. `totem.failure_timeout` may have shortened them, and repeated pauses may have
   * lengthened them. Only a test's fake may omit it.
   */
  readonly failureTimeouts?: FailureTimeouts | undefined;
  /**
   * The milliseconds for which the other members cannot evict this node, or 0 if they may already have done so. Each
   * visit of the token renews this lease, and it is infinite on a ring of one node. A node that was paused is still
   * {@link quorate} when it resumes, so answer a read from local state only while the lease is above 0.
   */
  readonly lease: number;
  /** The port that synchronisers use. Undefined for service numbers below 64. */
  readonly agreement?: Agreement;
  /**
   * The wire version in which the engine currently sends its messages. It is the highest version that all members
   * running the engine support. The members negotiate it at each synchronisation, based on `wire` in their manifests.
   * It is always 1 for service numbers below 64.
   *
   * If the members have no version in common, they choose the version that most of them support. The remaining members
   * suspend the engine, so that it receives no messages and {@link multicast} returns false.
   */
  readonly wire: number;
  /**
   * Sends a message to the same engine on every ring member, including this node. All members receive all messages in
   * the same order. The message consists of the service header, `value`, and a copy of `tail`.
   *
   * Returns false, and sends nothing, if the send queue is full. In that case, respond with TRY_AGAIN, or use `Outbox`
   * instead.
   *
   * If a message has no tail and fits into one packet (about 1,300 bytes), it reaches every member of the ring in which
   * it is delivered. A ring change can interrupt any other message. For service numbers of 64 or higher, an interrupted
   * message is sent again, so that either all members receive it or none does. For lower service numbers, or while a
   * member runs a release that does not resend, the message reaches only the members that were present for its first
   * packet.
   */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Whether the send queue has room for a message of this size. */
  room(bytes: number): boolean;
  /**
   * Leaves the ring and stops this node's daemon. `reason` is written to the log, and `coterie why` uses `code` to
   * explain the stop. If `code` is `asked`, the daemon exits as it does after SIGTERM. Otherwise, its exit status
   * indicates that an engine could not continue.
   */
  shutdown(reason: string, code?: ShutdownReason): void;
  /**
   * Calls `listener` whenever the quorum provider's verdict changes. If an engine has read {@link quorate} before the
   * provider decided about the current ring, and so received false, the listener is also called when the provider then
   * finds the ring quorate. Returns a function that removes the listener.
   */
  onQuorum(listener: (quorate: boolean) => void): () => void;
}
export const Cluster = token<Cluster>('Cluster');

/**
 * The port for quorum providers, which are the engines that decide whether a ring is quorate
 * (`provides: ["quorum-provider@1"]` in the manifest).
 */
export interface QuorumControl {
  /**
   * Registers a quorum provider. Call it in the provider's constructor. Returns whether the setting `quorum.provider`
   * selects this provider. If it does not, the provider must set `active` to false and make no decisions.
   * @throws CoterieError COTERIE_E_QUORUM_PROVIDER if another engine has registered the same name
   */
  provide(name: string): boolean;
  /**
   * Sets the quorum verdict. The provider must call this after each synchronisation and whenever its verdict changes.
   * `reason` is a human-readable explanation of the verdict.
   */
  set(quorate: boolean, reason?: string): void;
  /** Whether the provider that the configuration names is loaded. */
  readonly provided: boolean;
  /** The reason from the last call of {@link set}. */
  readonly reason: string;
  /** Calls `listener` after each {@link set}. */
  onSet(listener: () => void): void;
  /**
   * Registers the active provider's forecast, which lets a node that is cut off give up quorum before it has formed a
   * new ring. Without a forecast, a node that has lost more than half of the members forms its new ring early, and the
   * provider then decides as usual.
   */
  forecast?(forecast: QuorumForecast): void;
}
export const QuorumControl = token<QuorumControl>('QuorumControl');

/** The callbacks through which the executive consults a quorum provider while a new ring is forming. */
export interface QuorumForecast {
  /**
   * Returns whether a ring of these nodes could be quorate. Return true if in doubt. The method must have no side
   * effects.
   */
  possible(nodes: readonly NodeId[]): boolean;
  /**
   * Called when this node can reach only `nodes`, {@link possible} has returned false for them, and the other nodes may
   * form a quorate ring at any moment. The provider must set its verdict to false until it has evaluated another ring.
   */
  resign(nodes: readonly NodeId[]): void;
}

/** The view that a synchroniser receives: the new ring, and the members that come from this node's previous ring. */
export interface SyncView extends View {
  /**
   * The members that have moved from the previous ring to the new ring together with this node (Totem's transitional
   * configuration). Empty if this node has just started.
   */
  readonly transitional: readonly NodeId[];
}

/**
 * Makes an engine's state equal on all ring members after the ring has changed.
 *
 * When the new ring is installed, the executive calls `init` for all engines. It then synchronises one engine at a
 * time, in order of service number: it calls `process` until the result is `done`, waits until all members have reached
 * the same point, and calls `activate`. If the ring changes in the meantime, the executive calls `abort` for every
 * engine that has been initialised but not yet activated.
 */
export interface Synchroniser {
  init(view: SyncView): void;
  /**
   * Performs one step of the synchronisation, and may multicast. Return `again` to be called again when the token next
   * arrives, or `done` when this node has finished.
   */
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
