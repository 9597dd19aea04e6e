import { describe } from './invocation.js';

const MAX_ERROR_CHARS = 500;

/** The message of `fetch` says nothing without its cause. */
export function explain(error: unknown): string {
  const { message } = describe(error);
  const cause = error instanceof Error && error.cause !== undefined ? describe(error.cause).message : message;
  return (cause === message ? message : `${message}: ${cause}`).slice(0, MAX_ERROR_CHARS);
}
