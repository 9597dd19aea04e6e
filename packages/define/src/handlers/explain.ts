import { describe } from './invocation.js';

const MAX_ERROR_CHARS = 500;

/** Returns an error's message with that of its cause, because the message of `fetch` says nothing alone. */
export function explain(error: unknown): string {
  const { message } = describe(error);
  const cause = error instanceof Error && error.cause !== undefined ? describe(error.cause).message : message;
  return (cause === message ? message : `${message}: ${cause}`).slice(0, MAX_ERROR_CHARS);
}
