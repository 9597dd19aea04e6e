import assert from 'node:assert/strict';

/**
 * Waits until a condition holds.
 *
 * @param what describes the condition; a function can add the present state
 * @throws AssertionError after `patience` milliseconds
 */
export async function until(
  condition: () => boolean | Promise<boolean>,
  what: string | (() => string) = String(condition),
  patience = 20_000,
): Promise<void> {
  const deadline = performance.now() + patience;
  // The last look follows a poll for I/O, because this process may have been held up with the news unread.
  for (let last = false; !(await condition());) {
    if (last) assert.fail(`not within ${patience} ms: ${typeof what === 'string' ? what : what()}`);
    last = performance.now() > deadline;
    await new Promise((resolve) => setTimeout(resolve, 5));
    if (last) await new Promise((resolve) => setImmediate(resolve));
  }
}
