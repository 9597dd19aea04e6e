import type { GuardedCall } from '../definition/spec.js';
import { GuardRefusal } from './invocation.js';
import { isDeliberate } from './user-errors.js';

/**
 * Runs `expose.guard`.
 * @throws GuardRefusal if the guard refuses the call, or another error if the guard has a bug or exceeds a limit
 */
export function runGuard(
  guard: (context: object, call: GuardedCall) => unknown,
  context: object,
  call: GuardedCall,
): void {
  let result: unknown;
  try {
    result = guard(context, call);
  } catch (error) {
    throw isDeliberate(error) ? new GuardRefusal(error) : error;
  }
  if (result === undefined) return;
  if (result instanceof Promise) result.catch(() => undefined);
  // `true` fails as well. Otherwise `({ auth }) => auth.isAdmin` would seem to work, and admit users without that claim.
  throw new TypeError(
    `"expose.guard" has returned ${result instanceof Promise ? 'a promise' : 'a value'}: a guard is synchronous, refuses by throwing, and returns nothing`,
  );
}
