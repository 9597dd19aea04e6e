import type { Timer } from './runtime.js';

/** What the SDK needs of the executive to report the bugs of an engine. Engines do not use it. */
export interface Audit {
  timer(expire: () => void): Timer;
  /** The members' states differ as described. Undefined: they are equal again. @param outvoted true: no majority has this node's */
  diverged(how: string | undefined, outvoted?: boolean): void;
  /** The state is no longer compared on this node. */
  skipped(why: string): void;
  /** The SDK has caught and logged an exception of the engine's code, which the status should show. */
  threw(where: string, error: unknown): void;
}
