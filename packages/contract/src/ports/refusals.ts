import type { CsError } from '../diagnostics/cs-error.js';
import type { Problem } from '../diagnostics/problems.js';
import { token } from './token.js';

/** A limit, as an operator reads of it: `what` says what was refused, and `hint` has the remedy. */
export interface Limit extends Problem {
  /** A constant of at most 32 characters of a-z, 0-9 and `_`. It is a label of the metric. */
  readonly name: string;
}

/** A limit for which an engine responds with an error. */
export interface ResponseLimit extends Limit {
  readonly error: CsError;
  /** The id of the response, if the error has other causes in other responses. */
  readonly response?: number;
}

/** Shows operators what a plugin refuses for its limits. The node stays ready. */
export interface Refusals {
  /**
   * Counts a refusal in `coterie_refusals_total`. Logs a warning, at most once a minute for each limit, which `coterie
   * status` shows until five minutes after the last refusal. It is cheap enough for every request.
   * @param count default 1
   */
  report(limit: Limit, count?: number): void;
}
export const Refusals = token<Refusals>('Refusals');
