import type { NodeId, RingId } from '../ring.js';
import type { CurrentRecords, DurableStore } from './durable-stores.js';
import type { Logger, Timers } from './runtime.js';

/** The callbacks through which the executive loads an engine's durable state and waits for its commits. */
export interface Keeper {
  /** Loads the state from the store. Called before the engine takes part in a ring. */
  load(): Promise<void>;
  /** Like `Stability.reached`, but waits until the changes have been stored on disk. */
  stored(listener: (stored: boolean) => void): void;
  readonly current: CurrentRecords;
  /** Called when another member has called {@link Durability.report}. */
  reported(ring: RingId, from: NodeId, position: number): void;
  /** The position of the commit that is in progress, if there is one. */
  readonly committing: number | undefined;
}

/** The executive's port for durable state. Engines do not use it. */
export interface Durability extends Timers {
  readonly log: Logger;
  /** The agreed time, plus the time that has passed on this node since the last tick. */
  readonly time: number;
  /**
   * Registers the callbacks and returns the engine's store. Returns undefined if this node has no folder or no store
   * plugin.
   */
  keep(keeper: Keeper): DurableStore | undefined;
  /** Runs a callback from the store in the engine's context. Does nothing if the engine has ended. */
  run(step: () => void): void;
  /** Calls the engine's `Stability.reached`. */
  reached(listener: (acknowledged: boolean) => void): void;
  /**
   * Immediately sends the position that this node has stored to the other members. Delivery is not guaranteed. Returns
   * false if the current ring does not support these reports.
   */
  report(ring: RingId, position: number): boolean;
  /** Returns the name of the engine's file that has this suffix. */
  file(suffix: string): string;
  /**
   * Publishes the reason why durable writes fail on this node. Pass undefined to report that they work.
   * @param serves whether the other members' disks are sufficient for the engine to keep serving
   */
  unwritable(why: string | undefined, serves: boolean): void;
}
