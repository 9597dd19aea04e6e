import { setTimeout } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';
import { isBusy, isLost, retry } from '@coterie/sdk/client';
import type { Lock } from './lock.js';

/** How long a failed request waits for the lock's loss, because their two connections do not end at the same time. */
const LOSS_LAG_MS = 1000;
/** The codes with which a call of an engine fails when its daemon is gone. */
const INTERRUPTED_CALL = /^COTERIE_E_CALL_(ABORTED|TIMEOUT|UNANSWERED)$/;

/** The function that a program runs while it is the leader. It must stop when `signal` aborts. */
export type Leadership = (signal: AbortSignal, lock: Lock) => unknown;

export interface LeadOptions {
  /** When this signal aborts, the program stops waiting to become the leader, or gives up its leadership. */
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
      if (!(over.aborted && isAbort(error, over)) && !(await failedWithLock(error, lock))) throw error;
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

/** Whether a request has failed for the reason that has cost the lock: the daemon is gone, or has no quorum. */
async function failedWithLock(error: unknown, { signal }: Lock): Promise<boolean> {
  const isInterrupted = error instanceof CoterieError && INTERRUPTED_CALL.test(error.code);
  if (!isLost(error) && !isBusy(error) && !isInterrupted) return false;
  await setTimeout(LOSS_LAG_MS, undefined, { signal }).catch(() => undefined);
  return signal.aborted;
}

/** Functions throw the reason of a signal, or an error with this name. */
function isAbort(error: unknown, signal: AbortSignal): boolean {
  return error === signal.reason || (error instanceof Error && error.name === 'AbortError');
}
