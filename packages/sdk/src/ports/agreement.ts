import type { Audit } from './audit.js';
import type { Custody } from './custody.js';
import type { Durability } from './durability.js';

/**
 * The port between a synchroniser, such as `replicate`, and the executive. A plugin may bring an earlier or a later SDK, so whatever
 * is added to this port or to its parts is optional. `@coterie/sdk/host` exports the types of the parts.
 */
export interface Agreement {
  /** The agreed time of this node's state. */
  readonly time: number;
  /**
   * All members have the same state now: that of this node's side, or another one, which is about to be restored.
   * @param time the agreed time of that state
   */
  reached(kept: boolean, time: number): void;
  /**
   * This node gets its state after the synchronisation. Until {@link resume} the messages to the engine wait, and until
   * {@link complete} its programs have to.
   */
  postpone(): void;
  /** The state is there, so the engine gets the messages that have waited, some at a time. Then calls `then`. */
  resume(then: () => void): void;
  /** This node has everything that the others have. The engine's `onSynchronised` follows. */
  complete(): void;
  /** Calls `step` soon, and again while it returns true. In between the daemon does its other work. */
  work(step: () => boolean): void;
  /** Votes and epochs. Undefined without a quorum provider. */
  readonly custody?: Custody | undefined;
  /** The store, and the acknowledgements of disks. */
  readonly durability?: Durability | undefined;
  /** Reports of divergence. Undefined for services below 1024. */
  readonly audit?: Audit | undefined;
}
