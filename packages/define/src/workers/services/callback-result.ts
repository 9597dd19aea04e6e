import { CoterieError } from '@coterie/contract';
import { cannotPass, REMEDY } from './packed.js';

// A method that uses the result of a callback without awaiting it is recognised in these cases:
// - A synchronous method calls a callback that returns a boolean, a string or a function.
// - A synchronous method returns an array or other plain data, and has called a callback that returns anything but
//   `undefined` or a promise.
// - An async method resolves with a value, and has called a callback that returns a boolean.

export const SYNCHRONOUS_CALLBACK =
  'a callback runs later than the service calls it, and gives it a promise in place of its result';

/** What a service gets from the callback of an action. It notices a service that takes it for the result itself. */
export class CallbackResult extends Promise<unknown> {
  isAwaited = false;

  // `await` and `return` in an async function call `then` only in a later microtask, but read these properties at once.
  static {
    for (const [name, value] of [
      ['constructor', Promise],
      ['then', Promise.prototype.then],
    ] as const) {
      const get = function (this: CallbackResult): unknown {
        this.isAwaited = true;
        return value;
      };
      void Object.defineProperty(this.prototype, name, { get });
    }
  }

  /** Handles a rejection without counting as the service's use of the result. */
  onRejection(handler: (error: unknown) => void): void {
    void this.catch(handler);
    this.isAwaited = false;
  }

  toJSON(): never {
    return this[Symbol.toPrimitive]();
  }

  [Symbol.toPrimitive](): never {
    throw cannotPass('the synchronous result of a callback');
  }
}

/**
 * Whether a service seems to have depended on the result of a callback, although it did not await that result. A
 * predicate or a factory is asked for its result. A listener such as `(row) => rows.push(row)` returns a number or an
 * object by accident, so those count only if the method has made data of them, as `filter` and `map` do.
 */
export function wasNeeded(result: unknown, hasReturnedData: boolean): boolean {
  if (result === undefined || result instanceof Promise) return false;
  return hasReturnedData || ['boolean', 'string', 'function'].includes(typeof result);
}

export function resultNotAwaited(): Error {
  return new CoterieError(
    'COTERIE_E_SERVICE_VALUE',
    `a service in the node has called a callback without awaiting its result, and has received a promise in place of that result. ${REMEDY}. If the service does not need the result, make the callback return nothing`,
  );
}
