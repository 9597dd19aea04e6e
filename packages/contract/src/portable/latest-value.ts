import { AsyncQueue } from './async-queue.js';

type Step<T> = IteratorResult<T, undefined>;

/**
 * Exposes a changing value to a `for await` loop. The loop receives only the latest value, and only if it differs from
 * the value that the loop received last.
 */
export class LatestValue<T> implements AsyncIterableIterator<T, undefined> {
  private readonly wakeUps: AsyncQueue<undefined>;
  private unread: { readonly key: string; readonly read: () => T } | undefined;
  private lastKey: string | undefined;

  /** @param onEnd called once, when the producer ends the loop or the reader leaves it */
  constructor(onEnd?: () => void) {
    this.wakeUps = new AsyncQueue(onEnd);
  }

  /**
   * Replaces the current value.
   * @param key a string that is the same for equal values
   * @param read returns the value. It is called only when the loop takes the value, and never for a skipped value.
   */
  set(key: string, read: () => T): void {
    if (this.wakeUps.ended) return;
    this.unread = key === this.lastKey ? undefined : { key, read };
    this.wakeUps.push(undefined, 1);
  }

  /**
   * Ends the loop, and discards any unread value. The loop throws `reason`, or finishes normally if `reason` is
   * undefined.
   */
  end(reason?: unknown): void {
    this.unread = undefined;
    this.wakeUps.end(reason);
  }

  async next(): Promise<Step<T>> {
    while (this.unread === undefined)
      if ((await this.wakeUps.next()).done) return { done: true, value: undefined };
    const { key, read } = this.unread;
    this.unread = undefined;
    this.lastKey = key;
    return { done: false, value: read() };
  }

  return(): Promise<Step<T>> {
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
