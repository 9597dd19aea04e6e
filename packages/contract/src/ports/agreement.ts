import type { Audit } from './audit.js';
import type { Custody } from './custody.js';
import type { Durability } from './durability.js';

/**
 * The port between a synchroniser, such as `replicate`, and the executive. A plugin may bring an earlier or a later
 * SDK, so whatever is added to this port or to its parts is optional. `@coterie/sdk/host` exports the types of the
 * parts.
 */
export interface Agreement {
  /** The agreed time of this node's state. */
  readonly time: number;
  /**
   * Reports that all members have agreed on a state.
   * @param kept whether that is this node's state; if not, the winning state is about to be restored
   * @param time the agreed time of that state
   */
  reached(kept: boolean, time: number): void;
  /**
   * Declares that this node receives its state after the synchronisation. Messages to the engine are queued until
   * {@link resume}, and its programs wait until {@link complete}.
   */
  postpone(): void;
  /** Delivers the queued messages in batches once the state has arrived, and then calls `then`. */
  resume(then: () => void): void;
  /** Declares that this node has caught up with the others. The engine's `onSynchronised` follows. */
  complete(): void;
  /** Calls `step` soon, and again while it returns true. In between the daemon does its other work. */
  work(step: () => boolean): void;
  /** The port for votes and epochs. Undefined without a quorum provider. */
  readonly custody?: Custody | undefined;
  /** The port for the store and for disk acknowledgements. */
  readonly durability?: Durability | undefined;
  /** The port for reporting divergence. Undefined for services below 1024. */
  readonly audit?: Audit | undefined;
}
