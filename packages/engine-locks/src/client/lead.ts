import { isBusy, isLost, retry } from '@coterie/sdk/client';
import type { Lock } from './lock.js';

/** The work of a leader. It must stop when `signal` aborts. */
export type Leadership = (signal: AbortSignal, lock: Lock) => unknown;

export interface LeadOptions {
  /** Aborts the candidacy, or the leadership. */
  readonly signal?: AbortSignal;
}

/**
 * Becomes the leader, and again each time after it has lost the lead.
 * @param acquire waits for the lock
 * @param closing aborts when the client is closed
 */
export async function lead(
  acquire: (signal: AbortSignal) => Promise<Lock>,
  closing: AbortSignal,
  { signal }: LeadOptions,
  work: Leadership,
): Promise<void> {
  const ending = signal === undefined ? closing : AbortSignal.any([closing, signal]);
  while (!ending.aborted) {
    const lock = await candidate(acquire, ending);
    if (lock === undefined) return;
    const over = AbortSignal.any([ending, lock.signal]);
    try {
      await work(over, lock);
      if (!lock.signal.aborted) return;
    } catch (error) {
      if (!over.aborted || !isAbort(error, over)) throw error;
    } finally {
      await lock.release();
    }
  }
}

/** Waits for the lock, and for a daemon that is gone. Returns undefined if `ending` has aborted. */
async function candidate(
  acquire: (signal: AbortSignal) => Promise<Lock>,
  ending: AbortSignal,
): Promise<Lock | undefined> {
  const when = (error: unknown): boolean => isBusy(error) || isLost(error);
  try {
    return await retry(() => acquire(ending), { when, timeout: Infinity, signal: ending });
  } catch (error) {
    if (ending.aborted) return undefined;
    throw error;
  }
}

/** Functions throw the reason of a signal, or an error with this name. */
function isAbort(error: unknown, signal: AbortSignal): boolean {
  return error === signal.reason || (error instanceof Error && error.name === 'AbortError');
}
