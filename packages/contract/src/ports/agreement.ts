import type { Audit } from './audit.js';
import type { Custody } from './custody.js';
import type { Durability } from './durability.js';

/**
 * The port through which a synchroniser, such as `replicate`, communicates with the executive. A plugin may use the
 * SDK of an earlier release, so no member of this port or of its sub-ports may be removed or renamed.
 * `@coterie/sdk/host` exports the types of the sub-ports.
 */
export interface Agreement {
  /** The agreed time of this node's state. */
  readonly time: number;
  /**
   * Reports that all members have agreed on a state.
   * @param kept whether the agreed state is this node's own state. If it is not, the agreed state is about to be
   * restored.
   * @param time the agreed time of the agreed state
   */
  reached(kept: boolean, time: number): void;
  /**
   * Declares that this node will receive its state after the synchronisation has ended. Messages to the engine are
   * queued until {@link resume} is called, and the engine's clients wait until {@link complete} is called.
   */
  postpone(): void;
  /** Delivers the queued messages in batches, and then calls `then`. Call it once the state has arrived. */
  resume(then: () => void): void;
  /**
   * Declares that this node has caught up with the other members. The executive then calls the engine's
   * `onSynchronised`.
   */
  complete(): void;
  /**
   * Calls `step` soon, and keeps calling it for as long as it returns true. The daemon does its other work between the
   * calls.
   */
  work(step: () => boolean): void;
  /** The port for voters and epochs. Undefined if the node has no quorum provider. */
  readonly custody?: Custody | undefined;
  /**
   * Declares that the state cannot be merged. Call it if {@link custody} is undefined. While the nodelist has several
   * nodes, the engine's `Cluster.quorate` is then false, and the node refuses the engine's clients.
   */
  requireProvider?(): void;
  /** The port for the engine's store, and for acknowledging that changes are on disk. */
  readonly durability?: Durability | undefined;
  /** The port for reporting that the members' states differ. Undefined for service numbers below 1024. */
  readonly audit?: Audit | undefined;
}
