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

/** A function that `hasSignal` may have returned because of an abort, and then it has not completed its job. */
export type Outcome =
  | { readonly kind: 'completed'; readonly hasSignal?: boolean }
  | { readonly kind: 'unstarted' }
  | Unfinished;

/**
 * The runner moves an attempt through these phases, and may skip any of them:
 * - `waiting`: it has a lease, but no process or slot yet.
 * - `running`: its function has been called.
 * - `timedOut`: its signal has aborted. Its calls still work if it cannot notice that.
 * - `revoked`: a cancellation, a stop or a lost lease has aborted its signal and ended its calls.
 * - `ended`: it has its final outcome.
 */
export type Phase = 'waiting' | 'running' | 'timedOut' | 'revoked' | 'ended';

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
  /** Whether the action has `maxAttempts: 1`, so that an interruption would end the job for good. */
  readonly isOnlyChance: boolean;
  /** Whether the attempt may wait for a process or a slot for long. Its lease then says whether it is waiting. */
  readonly mayWait: boolean;
  phase: Phase;
  /** The reason of the first abort, until the attempt has ended and this becomes its final outcome. */
  outcome?: Outcome;
}

/** The pool's hold on an attempt that has begun. */
export interface Execution {
  abort(reason: string, isTimeout: boolean): void;
  /** Ends the attempt by force. */
  evict(): void;
}

export function outcomeOf(failure: AttemptFailure | undefined, hasSignal: boolean): Outcome {
  return failure === undefined ? { kind: 'completed', hasSignal } : { ...failure, kind: 'failed' };
}

/** Returns the milliseconds that an attempt has for responding to its signal. */
export function graceOf({ timeout }: Action): number {
  return Math.min(MAX_GRACE_MS, Math.max(MIN_GRACE_MS, timeout));
}
