import type { Timer } from './runtime.js';

/** The port through which the SDK reports an engine's bugs to the executive. Engines do not use it. */
export interface Audit {
  timer(expire: () => void): Timer;
  /**
   * Reports how the members' states differ. Pass undefined to report that they are equal again.
   * @param outvoted true if this node's state is not the state of a majority
   */
  diverged(how: string | undefined, outvoted?: boolean): void;
  /** Reports that this node has stopped comparing its state with the other members' states, and why. */
  skipped(why: string): void;
  /**
   * Reports an exception that the engine's code has thrown and the SDK has caught and logged, so that it appears in the
   * node's status.
   */
  threw(where: string, error: unknown): void;
}
