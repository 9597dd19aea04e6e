import { CoterieError } from '../diagnostics/coterie-error.js';

/**
 * Creates a copy of an error with a new stack trace. Use it when one lost connection fails many calls, because the
 * stack trace of the original error does not point to any of those calls.
 * @param what the name of the call that failed, which is prefixed to the message
 */
export function copyError(error: CoterieError, what?: string): CoterieError {
  const message = what === undefined ? error.message : `${what}: ${error.message}`;
  return new CoterieError(error.code, message, { cause: error });
}
