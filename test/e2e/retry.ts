import { setTimeout as delay } from 'node:timers/promises';
import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { now } from '@coterie/test-support';

const PATIENCE = 30_000;

/** Repeats a request as long as the answer is that the ring is changing. */
export async function retry<T>(ask: () => Promise<T>): Promise<T> {
  for (const deadline = now() + PATIENCE; ; await delay(20)) {
    try {
      return await ask();
    } catch (error) {
      const again = error instanceof ServiceError && error.csError === CsError.TRY_AGAIN;
      if (!again || now() > deadline) throw error;
    }
  }
}
