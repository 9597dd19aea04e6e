import { setImmediate, setTimeout as delay } from 'node:timers/promises';

export { delay };

/** Milliseconds of CLOCK_MONOTONIC, which is the same for all processes of this machine and is never set. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/**
 * Waits until `check` returns undefined. Before that, it returns what is still missing.
 *
 * @throws Error with the last missing thing after `patience` milliseconds
 */
export async function until(
  what: string,
  patience: number,
  check: () => string | undefined | Promise<string | undefined>,
): Promise<void> {
  const deadline = now() + patience;
  // The last look follows a poll for I/O, because this process may have been held up with the news unread.
  for (let last = false; ;) {
    const missing = await check();
    if (missing === undefined) return;
    if (last) throw new Error(`${what}: after ${patience} ms ${missing}`);
    last = now() > deadline;
    await delay(20);
    if (last) await setImmediate();
  }
}
