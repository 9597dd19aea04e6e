/**
 * Returns whether the write that threw this error may have taken effect, or may still take effect. If the result is
 * false, nothing has changed and it is safe to retry. The result is also true for the reason of an aborted signal,
 * because the outcome of the write is then unknown.
 */
export function mayHaveTakenEffect(error: unknown): boolean {
  return (error as { mayHaveTakenEffect?: boolean } | null | undefined)?.mayHaveTakenEffect !== false;
}

/** Records on an error whether its request may have taken effect, and returns the error. */
export function withEffect<E>(error: E, possible: boolean): E {
  if (error instanceof Error) Reflect.set(error, 'mayHaveTakenEffect', possible);
  return error;
}
