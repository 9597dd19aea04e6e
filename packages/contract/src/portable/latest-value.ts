import { AsyncQueue } from './async-queue.js';

type Step<T> = IteratorResult<T, undefined>;

/**
 * A value that changes, for a `for await`. The loop gets only the latest one, and only if it differs from the one
 * before.
 */
export class LatestValue<T> implements AsyncIterableIterator<T, undefined> {
  private readonly wakeUps: AsyncQueue<undefined>;
  private unread: { readonly key: string; readonly read: () => T } | undefined;
  private lastKey: string | undefined;

  /** @param onEnd is called once, when the producer ends the loop or the reader leaves it */
  constructor(onEnd?: () => void) {
    this.wakeUps = new AsyncQueue(onEnd);
  }

  /**
   * @param key is equal for equal values @param read is called when the loop takes the value, and not for one that it
   * skips
   */
  set(key: string, read: () => T): void {
    if (this.wakeUps.ended) return;
    this.unread = key === this.lastKey ? undefined : { key, read };
    this.wakeUps.push(undefined, 1);
  }

  /** Drops an unread value. The loop throws `reason` unless that is undefined. */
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
