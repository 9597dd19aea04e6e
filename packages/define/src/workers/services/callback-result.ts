import { cannotPass } from './packed.js';

export const SYNCHRONOUS_CALLBACK =
  'a callback runs later than the service calls it, and gives it a promise in place of its result';

/** What a service gets from the callback of an action. It notices a service that takes it for the result itself. */
export class CallbackResult extends Promise<unknown> {
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  isAwaited = false;

  // oxlint-disable-next-line unicorn/no-thenable
  override then<A = unknown, B = never>(
    fulfilled?: ((value: unknown) => A | PromiseLike<A>) | null,
    rejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isAwaited = true;
    return super.then(fulfilled, rejected);
  }

  toJSON(): never {
    return this[Symbol.toPrimitive]();
  }

  [Symbol.toPrimitive](): never {
    throw cannotPass('the synchronous result of a callback');
  }
}
