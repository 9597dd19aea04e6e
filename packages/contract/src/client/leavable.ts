/**
 * Wraps a generator so that its loop can be left at any time. A generator's own `return` waits for the next event, and
 * does nothing if the loop has not begun.
 *
 * @param leave ends the generator and releases its resources. It may be called several times.
 */
export function leavable<E>(
  steps: AsyncGenerator<E, void>,
  leave: () => Promise<void>,
): AsyncGenerator<E, void> {
  const end = steps.return.bind(steps);
  const fail = steps.throw.bind(steps);
  return Object.assign(steps, {
    return: async () => {
      await leave();
      return end();
    },
    throw: async (error: unknown) => {
      await leave();
      return fail(error);
    },
  });
}
