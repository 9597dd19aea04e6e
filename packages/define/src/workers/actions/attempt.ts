import { claimingStrayErrors } from '@coterie/contract/host';
import { explain } from '../../handlers/explain.js';
import { isTerminal } from '../../definition/terminal-error.js';
import type { ActionFunction } from '../../definition/action.js';
import type { ActionContexts, AttemptOrder } from './context.js';

export interface AttemptFailure {
  readonly error: string;
  readonly terminal: boolean;
}

/** Called once when an attempt has ended, with undefined if it has succeeded. */
export type Ended = (failure: AttemptFailure | undefined) => void;

/** Aborts the signal of an attempt. Its result is ignored afterwards. */
export type Abort = (reason: string) => void;

export function failureOf(error: unknown): AttemptFailure {
  return { error: explain(error), terminal: isTerminal(error) };
}

/**
 * Runs an attempt in this thread. An error that escapes from it, such as an unhandled rejection, ends it too.
 * @param late gets such an error after the end
 */
export function runHere(
  contexts: ActionContexts,
  run: ActionFunction,
  order: AttemptOrder,
  ended: Ended,
  late: (error: unknown) => void,
): Abort {
  const controller = new AbortController();
  const { signal } = controller;
  const end = (...thrown: unknown[]): void => {
    if (signal.aborted) return;
    ended(thrown.length > 0 ? failureOf(thrown[0]) : undefined);
    controller.abort(...thrown);
  };
  const stray = (error: unknown): void => (signal.aborted ? late(error) : end(error));
  claimingStrayErrors(stray, () => {
    // The author's code must not run inside the delivery of a message.
    Promise.resolve()
      .then(() => contexts.run(run, order, signal))
      .then(() => end(), end);
  });
  return (reason) => claimingStrayErrors(stray, () => controller.abort(new Error(reason)));
}
