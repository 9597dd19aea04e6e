import type { CallbackResult } from './callback-result.js';

/** A method that runs for hours may call a listener without end. The first of its results show how it is used. */
const MAX_WATCHED_CALLS = 1000;

/** One call of a callback by a service. */
export interface WatchedCall {
  readonly result: CallbackResult;
  /** Resolves with what the callback has returned, without waiting for a returned promise. Never rejects. */
  readonly returned: Promise<{ readonly value: unknown }>;
}

/** Follows the callbacks that an action has passed to an async method in the node, until that method has ended. */
export class MethodCall {
  readonly callbacks = new Set<object>();
  private readonly calls: WatchedCall[] = [];

  called(call: WatchedCall): void {
    if (this.calls.length < MAX_WATCHED_CALLS) this.calls.push(call);
  }

  /**
   * Resolves with whether the method has called a predicate without awaiting it. An async method may also report its
   * progress to a listener, so no other result than a boolean shows a mistake.
   */
  async hasIgnoredPredicate(): Promise<boolean> {
    for (const { result, returned } of this.calls)
      if (!result.isAwaited && typeof (await returned).value === 'boolean') return true;
    return false;
  }
}
