import type { CsError } from '../diagnostics/cs-error.js';
import type { Problem } from '../diagnostics/problems.js';
import { token } from './token.js';

/** Describes a limit to operators. `what` says what was refused, and `hint` gives the remedy. */
export interface Limit extends Problem {
  /**
   * A constant name of at most 32 characters from a-z, 0-9 and `_`. It appears as a label of the metric
   * `coterie_refusals_total`.
   */
  readonly name: string;
}

/** A limit that an engine enforces by responding with an error. */
export interface ResponseLimit extends Limit {
  readonly error: CsError;
  /**
   * The id of the response to which the limit applies. Set it if the same error has other causes in other responses.
   */
  readonly response?: number;
}

/**
 * Tells operators when a plugin refuses work because a limit has been reached. Refusals do not affect the node's
 * readiness.
 */
export interface Refusals {
  /**
   * Counts a refusal in the metric `coterie_refusals_total`, and logs a warning at most once a minute for each limit.
   * `coterie status` shows the warning until five minutes after the last refusal. The method is cheap enough to call
   * for every request.
   * @param count the number of refusals, 1 by default
   */
  report(limit: Limit, count?: number): void;
}
export const Refusals = token<Refusals>('Refusals');
