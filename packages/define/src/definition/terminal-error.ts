const NAME = 'TerminalError';

/**
 * Throw this from a timer, a cron job or an action to stop its retries. The work is kept as failed, for an
 * operator.
 */
export class TerminalError extends Error {
  override readonly name: string = NAME;
}

/** Compares the name, which survives another copy of the SDK, another thread and a `call`. */
export function isTerminal(error: unknown): boolean {
  return error instanceof Error && error.name === NAME;
}
