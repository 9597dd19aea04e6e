import type { NodeId, RingId } from '../ring.js';
import type { CurrentRecords, DurableStore } from './durable-stores.js';
import type { Logger, Timers } from './runtime.js';

/** The callbacks through which the executive loads an engine's durable state and waits for its commits. */
export interface Keeper {
  /** Loads the state from the store. Called before the engine takes part in a ring. */
  load(): Promise<void>;
  /** Like `Stability.reached`, but waits for the disks. */
  stored(listener: (stored: boolean) => void): void;
  readonly current: CurrentRecords;
  /** Called when another member has called {@link Durability.report}. Absent in earlier releases of the SDK. */
  reported?(ring: RingId, from: NodeId, position: number): void;
  /** The position of the commit in flight, if there is one. Absent in earlier releases of the SDK. */
  readonly committing?: number | undefined;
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
  /** Runs a callback of the store as code of the engine, unless the engine has ended. */
  run(step: () => void): void;
  /** The engine's `Stability.reached`. Earlier releases of the executive lack this and the following methods. */
  reached?(listener: (acknowledged: boolean) => void): void;
  /**
   * Sends this node's stored position to the other members, at once and unreliably. Returns false if this ring does not
   * support that.
   */
  report?(ring: RingId, position: number): boolean;
  /** The name of the engine's file with this suffix. */
  file?(suffix: string): string;
  /**
   * Publishes why durable writes fail on this node, or with undefined that they work.
   * @param serves whether the disks of the other members suffice
   */
  unwritable?(why: string | undefined, serves: boolean): void;
}
