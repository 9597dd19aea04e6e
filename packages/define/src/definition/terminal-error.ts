const NAME = 'TerminalError';

/**
 * Throw this error from a timer, a cron job or an action to prevent further retries. The engine keeps the work and
 * marks it as failed, so that an operator can deal with it.
 */
export class TerminalError extends Error {
  override readonly name: string = NAME;
}

/** Compares the name, which survives another copy of the SDK, another thread and a `call`. */
export function isTerminal(error: unknown): boolean {
  return error instanceof Error && error.name === NAME;
}
