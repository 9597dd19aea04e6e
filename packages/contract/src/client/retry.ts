import { setTimeout } from 'node:timers/promises';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { CsError } from '../diagnostics/cs-error.js';
import { isAnswer } from './service-error.js';

/** Milliseconds until the last attempt: a ring that has lost a member needs some seconds. */
const TIMEOUT_MS = 10_000;
/** Between attempts with a daemon that answers. */
const BUSY_DELAY_MS = 20;
/** The delay between attempts to connect to a daemon that does not respond, in milliseconds. */
export const RECONNECT_DELAY_MS = 200;

/** The options of {@link retry}. */
export interface RetryOptions {
  /**
   * How long to keep retrying after the first failure, in milliseconds. Then the last error is thrown. Default 10,000.
   */
  readonly timeout?: number;
  /** Returns whether to retry after an error. Default: {@link isBusy}. */
  readonly when?: (error: unknown) => boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Calls `request`, and retries it for as long as it fails with a transient error. The delay between attempts is 20 ms
 * if the daemon is busy, and 200 ms otherwise.
 * @throws the last error, or the abort reason of `signal`
 */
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

/**
 * Returns whether the error is the daemon's response TRY_AGAIN. That code means that the node has no quorum, that its
 * ring is changing, or that its send queue is full. The request had no effect.
 */
export function isBusy(error: unknown): boolean {
  return isAnswer(error, CsError.TRY_AGAIN);
}

/** Whether the error means that the connection has ended, or that no daemon is listening. */
export function isLost(error: unknown): error is CoterieError {
  const code = error instanceof CoterieError && error.code;
  return code === 'COTERIE_E_CLIENT_LOST' || code === 'COTERIE_E_CLIENT_ABSENT';
}
