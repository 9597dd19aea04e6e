import { setTimeout } from 'node:timers/promises';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { CsError } from '../diagnostics/cs-error.js';
import { isAnswer } from './service-error.js';

/** Milliseconds until the last attempt: a ring that has lost a member needs some seconds. */
const TIMEOUT_MS = 10_000;
/** Between attempts, with a daemon that answers and with one that does not. */
const BUSY_DELAY_MS = 20;
export const RECONNECT_DELAY_MS = 200;

export interface RetryOptions {
  /** Milliseconds after which the last error is thrown. Default 10,000. */
  readonly timeout?: number;
  /** The errors after which the request is repeated. Default: {@link isBusy}. */
  readonly when?: (error: unknown) => boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Repeats a request while it fails for a transient reason. @throws the last error, or the reason of `signal` */
export async function retry<T>(
  request: () => Promise<T>,
  { timeout = TIMEOUT_MS, when = isBusy, signal }: RetryOptions = {},
): Promise<T> {
  for (let deadline: number | undefined; ;) {
    try {
      return await request();
    } catch (error) {
      deadline ??= performance.now() + timeout;
      if (!when(error) || performance.now() >= deadline) throw error;
      const pause = isBusy(error) ? BUSY_DELAY_MS : RECONNECT_DELAY_MS;
      await setTimeout(pause, undefined, signal && { signal }).catch(() => signal?.throwIfAborted());
    }
  }
}

/** The daemon has answered TRY_AGAIN: it has no quorum, its ring changes, or its send queue is full. Nothing has changed. */
export function isBusy(error: unknown): boolean {
  return isAnswer(error, CsError.TRY_AGAIN);
}

/** The connection has ended, or no daemon listens. */
export function isLost(error: unknown): error is CoterieError {
  const code = error instanceof CoterieError && error.code;
  return code === 'COTERIE_E_CLIENT_LOST' || code === 'COTERIE_E_CLIENT_ABSENT';
}
