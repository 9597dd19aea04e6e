import { setTimeout as delay } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';
import '../../errors.js';

export function refusal(message: string, cause?: unknown): CoterieError {
  return new CoterieError('COTERIE_E_CLUSTER', message, { cause });
}

/**
 * Polls until `missing` returns undefined.
 * @param missing says what is still missing, for the error after `timeout` milliseconds
 */
export async function waitFor(timeout: number, missing: () => Promise<string | undefined>): Promise<void> {
  const deadline = performance.now() + timeout;
  for (let what = await missing(); what !== undefined; what = await missing()) {
    if (performance.now() > deadline) throw refusal(`timeout after ${timeout / 1000} s: ${what}`);
    await delay(100);
  }
}
