/** The result of `act`, or undefined if it throws. For what may be missing or invalid, whatever the reason. */
export function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
