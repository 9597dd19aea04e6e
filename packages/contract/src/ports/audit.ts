import type { Timer } from './runtime.js';

/** The port through which the SDK reports an engine's bugs to the executive. Engines do not use it. */
export interface Audit {
  timer(expire: () => void): Timer;
  /**
   * Reports how the members' states differ, or with undefined that they are equal again.
   * @param outvoted whether no majority has this node's state
   */
  diverged(how: string | undefined, outvoted?: boolean): void;
  /** Reports that this node no longer compares the state. */
  skipped(why: string): void;
  /** Reports an exception from the engine's code that the SDK has caught and logged, so that the status shows it. */
  threw(where: string, error: unknown): void;
}
