import type { NodeId, RingId } from '../ring.js';
import type { CurrentRecords, DurableStore } from './durable-stores.js';
import type { Logger, Timers } from './runtime.js';

/** What the executive calls of an engine's durable state. */
export interface Keeper {
  /** Before the engine takes part in a ring. */
  load(): Promise<void>;
  /** As `Stability.reached`, about the disks. */
  stored(listener: (stored: boolean) => void): void;
  readonly current: CurrentRecords;
  /** Another member has called {@link Durability.report}. Undefined in the SDK of an earlier release. */
  reported?(ring: RingId, from: NodeId, position: number): void;
}

/** What durable state needs of the executive. Engines do not use it. */
export interface Durability extends Timers {
  readonly log: Logger;
  /** The agreed time, with what has passed on this node since its last tick. */
  readonly time: number;
  /** Returns the engine's store. Undefined: this node has no folder, or no plugin with stores. */
  keep(keeper: Keeper): DurableStore | undefined;
  /** Runs a callback of the store as code of the engine, unless the engine has ended. */
  run(step: () => void): void;
  /** The engine's `Stability.reached`. This and the rest are undefined in the executive of an earlier release. */
  reached?(listener: (acknowledged: boolean) => void): void;
  /** Tells the other members how far this node's disk is, at once and unreliably. False: that is not possible on this ring. */
  report?(ring: RingId, position: number): boolean;
  /** The name of the engine's file with this suffix. */
  file?(suffix: string): string;
  /** Shows why durable writes fail on this node. Undefined: they work. @param serves true: the disks of other members suffice */
  unwritable?(why: string | undefined, serves: boolean): void;
}
