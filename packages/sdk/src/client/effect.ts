/**
 * Whether the write that has thrown this error may have taken effect, or still may. False: nothing has changed, so it is safe to
 * repeat the write. True also for the reason of an aborted signal, which cannot say more.
 */
export function mayHaveTakenEffect(error: unknown): boolean {
  return (error as { mayHaveTakenEffect?: boolean } | null | undefined)?.mayHaveTakenEffect !== false;
}

/** Notes on an error whether its request may have taken effect, and returns the error. */
export function withEffect<E>(error: E, possible: boolean): E {
  if (error instanceof Error) Reflect.set(error, 'mayHaveTakenEffect', possible);
  return error;
}
