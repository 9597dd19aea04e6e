/**
 * Wraps a generator so that the caller can leave its loop at any time. Without the wrapper, a generator's `return`
 * method waits for the next event, and runs no cleanup if the loop has not started yet.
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
