/* The node's half of the rule for callbacks: it notices the results that a service does not await. */
import { cannotPass } from './packed.js';

/** What a service gets from the callback of an action. It notices a service that takes it for the result itself. */
export class CallbackResult extends Promise<unknown> {
  isAwaited = false;
  /** Called when the service first awaits this result. */
  onAwait: (() => void) | undefined;

  // `await` and `return` in an async function call `then` only in a later microtask, but read these properties at once.
  static {
    for (const [name, value] of [
      ['constructor', Promise],
      ['then', Promise.prototype.then],
    ] as const) {
      const get = function (this: CallbackResult): unknown {
        if (!this.isAwaited) this.onAwait?.();
        this.isAwaited = true;
        return value;
      };
      void Object.defineProperty(this.prototype, name, { get });
    }
  }

  /** Handles a rejection without counting as the service's use of the result. Call it before you set `onAwait`. */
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
 * Counts the results of one callback that a service has not awaited. A method to which the callback was passed may
 * await them until it ends. At any other time, the service has to await a result at once.
 */
export class CallbackWatch {
  private methods = 0;
  private unawaited = { count: 0 };

  /** @param ignored called if the service has ignored a result outside of a method */
  constructor(private readonly ignored: () => void) {}

  beginMethod(): void {
    this.methods++;
  }

  /** Returns whether the service has ignored a result. */
  endMethod(): boolean {
    const { count } = this.unawaited;
    // Concurrent methods may share the callback, and a result does not show which of them has asked for it.
    if (--this.methods === 0) this.unawaited = { count: 0 };
    return count > 0;
  }

  add(result: CallbackResult): void {
    const { unawaited } = this;
    unawaited.count++;
    result.onAwait = () => void unawaited.count--;
    if (this.methods > 0) return;
    this.beginMethod();
    void Promise.resolve().then(() => this.endMethod() && this.ignored());
  }
}
