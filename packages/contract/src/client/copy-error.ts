import { CoterieError } from '../diagnostics/coterie-error.js';

/**
 * Makes the same error again for another caller: one lost connection fails many calls, and the stack of the first
 * error leads to none of them.
 * @param what names the call that failed
 */
export function copyError(error: CoterieError, what?: string): CoterieError {
  const message = what === undefined ? error.message : `${what}: ${error.message}`;
  return new CoterieError(error.code, message, { cause: error });
}
