import type { Action } from '../../definition/action.js';
import type { AttemptFailure } from '../../workers/actions/attempt.js';

/** The bounds of {@link graceOf}. */
const MIN_GRACE_MS = 10_000;
const MAX_GRACE_MS = 300_000;

/** An attempt that has begun, and has not completed its job. */
export interface Unfinished extends AttemptFailure {
  /** A failure counts against `maxAttempts`. An interruption does not, because the job has not caused it. */
  readonly kind: 'failed' | 'interrupted';
  /** Whether the attempt may have ended its process, so that the next attempt must not share one. */
  readonly isolate?: boolean | undefined;
}

export type Outcome = { readonly kind: 'completed' | 'unstarted' } | Unfinished;

/** One run of a job, from the record that leases it to the record that reports its outcome. */
export interface Attempt {
  readonly action: Action;
  readonly timer: number;
  readonly id: string;
  /** The call, serialised. */
  readonly line: string;
  /** The time at which the job was due, which is its place in the queue. */
  readonly due: number;
  /** One more than the number of failed attempts. The lease and `maxAttempts` use this number. */
  readonly number: number;
  /** Like {@link number}, but it also counts interrupted attempts. The job sees this number. */
  readonly run: number;
  /** Whether the attempt needs a process of its own. */
  readonly isIsolated: boolean;
  /** The outcome that applies if the attempt does not complete, once its signal has aborted. */
  aborted?: Unfinished;
  /** Whether the attempt has ignored its signal for the grace period. Its job no longer waits for it. */
  isAbandoned?: boolean;
  /** Whether the attempt may be killed with its process. */
  isExpendable?: boolean;
  outcome?: Outcome;
}

/** The pool's hold on an attempt that has begun. */
export interface Execution {
  abort(reason: string): void;
  /** Ends an expendable attempt by force, as soon as that harms no other attempt. */
  evict(): void;
}

export function outcomeOf(failure: AttemptFailure | undefined): Outcome {
  return failure === undefined ? { kind: 'completed' } : { ...failure, kind: 'failed' };
}

/** Returns the milliseconds for which a job waits for an attempt after the attempt's timeout. */
export function graceOf({ timeout }: Action): number {
  return Math.min(MAX_GRACE_MS, Math.max(MIN_GRACE_MS, timeout));
}

export function timeoutOf({ timeout }: Action): Unfinished {
  return { kind: 'failed', error: `it has not ended within ${timeout} ms` };
}
