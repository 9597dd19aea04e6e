import { token } from '@coterie/contract';

/**
 * Stops endless loops in an author's handlers. A termination runs no `finally`, so the work may change only what its
 * caller can drop.
 */
export interface TimeLimit {
  /**
   * Runs jobs. It may terminate `work` and call it again, so each call must begin afresh. Returns false if the work was
   * terminated.
   */
  run(work: () => void): boolean;
  /** As {@link run}, for work that cannot be repeated. */
  runOnce(work: () => void): boolean;
  /** The work continues with this job. @throws RangeError if that has exceeded the limit this many times */
  begin(job: string, attempts?: number): void;
}

/**
 * Makes a limit of this many milliseconds. The testkit offers one whose verdicts do not depend on the machine's load.
 */
export type TimeLimits = (limitMs: number) => TimeLimit;
export const TimeLimits = token<TimeLimits>('TimeLimits');
