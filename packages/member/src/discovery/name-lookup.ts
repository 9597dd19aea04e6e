import { setTimeout as sleep } from 'node:timers/promises';
import { withController } from '@coterie/sdk/portable';
import { hostNames } from '@coterie/sdk/transport';

const TIMEOUT_MS = 3000;

/** What DNS says about the name of the replicas. */
export interface Answer {
  readonly addresses: readonly string[];
  /** Why the look-up has failed. A name that does not exist just has no addresses. */
  readonly failure?: string;
}

export async function lookUp(name: string, signal: AbortSignal): Promise<Answer> {
  try {
    const addresses = await withController(signal, (done) => {
      // The timer also keeps the thread alive, which the look-up does not.
      const late = sleep(TIMEOUT_MS, undefined, { signal: done.signal });
      return Promise.race([hostNames.lookUp(name, 'ipv4-6').addresses, late]);
    });
    return addresses ? { addresses } : { addresses: [], failure: `no answer in ${TIMEOUT_MS} ms` };
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException;
    return { addresses: [], ...(code !== 'ENOTFOUND' && { failure: code }) };
  }
}
