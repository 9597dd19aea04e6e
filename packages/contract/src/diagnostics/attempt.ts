/** Returns the result of `act`, or undefined if it throws. Use it where the reason for a failure does not matter. */
export function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
