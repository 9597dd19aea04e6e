import { getEventListeners } from 'node:events';
import { claimingStrayErrors } from '@coterie/contract/host';
import { explain, framesOf } from '../../handlers/explain.js';
import { isTerminal } from '../../definition/terminal-error.js';
import type { ActionFunction } from '../../definition/action.js';
import type { ActionContexts, AttemptOrder } from './context.js';

export interface AttemptFailure {
  readonly error: string;
  readonly terminal?: boolean;
  /** The frames of the error's stack, for the log. */
  readonly stack?: string;
}

/** Called once when an attempt has ended, with undefined if it has succeeded. */
export type Ended = (failure: AttemptFailure | undefined) => void;

/** Aborts the signal of an attempt. The attempt goes on until its function has returned or thrown. */
export type Abort = (reason: string) => void;

export function failureOf(error: unknown): AttemptFailure {
  return { error: explain(error), terminal: isTerminal(error), stack: framesOf(error) };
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
  late: (error: unknown, action: string) => void,
): Abort {
  const controller = new AbortController();
  const { signal } = controller;
  let hasEnded = false;
  let isAborted = false;
  let hasSeenAbort = false;
  const end = (...thrown: unknown[]): void => {
    if (hasEnded) return;
    hasEnded = true;
    ended(thrown.length > 0 ? failureOf(thrown[0]) : undefined);
    controller.abort(...thrown);
  };
  const stray = (error: unknown): void => (hasEnded || isAborted ? late(error, order.name) : end(error));
  claimingStrayErrors(stray, () => {
    // The author's code must not run inside the delivery of a message.
    Promise.resolve()
      .then(() => contexts.run(run, order, signal))
      // A job that has reacted to its signal, as with `if (signal.aborted) return`, may have left work undone.
      .then(() => (hasSeenAbort ? end(signal.reason) : end()), end);
  });
  return (reason) => {
    isAborted = true;
    hasSeenAbort = getEventListeners(signal, 'abort').length > 0;
    claimingStrayErrors(stray, () => controller.abort(new Error(reason)));
    for (const key of ['aborted', 'reason', 'throwIfAborted'] as const) {
      const value: unknown = Reflect.get(signal, key);
      Object.defineProperty(signal, key, { configurable: true, get: () => ((hasSeenAbort = true), value) });
    }
  };
}
