import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Starts calls at random times (a Poisson process), without waiting for earlier calls to finish, as the users of an
 * application do. Returns the duration of each call in milliseconds.
 */
export async function atRandomTimes(
  perSecond: number,
  milliseconds: number,
  call: () => Promise<unknown>,
): Promise<number[]> {
  const timed = async (): Promise<number> => {
    const start = performance.now();
    await call();
    return performance.now() - start;
  };
  // Given their number, the arrivals of a Poisson process are uniformly distributed. A fixed number makes runs comparable.
  const start = performance.now();
  const count = Math.round((perSecond * milliseconds) / 1000);
  const arrivals = Float64Array.from({ length: count }, () => start + Math.random() * milliseconds).sort();
  const calls: Promise<number>[] = [];
  for (const arrival of arrivals) {
    const wait = Math.round(arrival - performance.now());
    if (wait > 0) await sleep(wait);
    calls.push(timed());
  }
  return Promise.all(calls);
}
