import { Fifo } from './fifo.js';

type Step<T> = IteratorResult<T, undefined>;

/**
 * A queue that buffers items between a producer and the `for await` loop that reads them. The queue has no size limit
 * of its own, so the producer must decide what to do if it grows long.
 */
export class AsyncQueue<T> implements AsyncIterableIterator<T, undefined> {
  private readonly items = new Fifo<T>();
  /** The readers that wait for an item. They get undefined if none will follow. */
  private readonly readers: ((step: Step<T> | undefined) => void)[] = [];
  private ending: { reason: unknown } | undefined;

  /** @param onEnd called once, when the producer ends the queue or the reader leaves its loop */
  constructor(private readonly onEnd?: () => void) {}

  /** The number of items that have not been read yet. */
  get length(): number {
    return this.items.length;
  }

  get ended(): boolean {
    return this.ending !== undefined;
  }

  /**
   * Adds an item to the queue. Does nothing if the queue has ended.
   * @param keep the maximum number of unread items. If the new item exceeds it, the oldest item is dropped.
   */
  push(item: T, keep = Infinity): void {
    if (this.ending !== undefined) return;
    const reader = this.readers.shift();
    if (reader !== undefined) return reader({ done: false, value: item });
    this.items.push(item);
    if (this.items.length > keep) this.items.shift();
  }

  /**
   * Ends the queue. The loop still receives the unread items. It then throws `reason`, or finishes normally if `reason`
   * is undefined.
   */
  end(reason?: unknown): void {
    if (this.ending !== undefined) return;
    this.ending = { reason };
    this.onEnd?.();
    for (const reader of this.readers.splice(0)) reader(undefined);
  }

  next(): Promise<Step<T>> {
    return this.items.length > 0 ? Promise.resolve({ done: false, value: this.items.shift()! }) : this.wait();
  }

  return(): Promise<Step<T>> {
    this.items.drain();
    this.end();
    this.ending = { reason: undefined };
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Returns the error that the reader's loop throws for the reason passed to `end`. If an override creates the error
   * here, the error's stack trace points to the reader.
   */
  protected errorFor(reason: unknown): unknown {
    return reason;
  }

  private async wait(): Promise<Step<T>> {
    if (this.ending === undefined) {
      const step = await new Promise<Step<T> | undefined>((resolve) => this.readers.push(resolve));
      if (step !== undefined) return step;
    }
    // The reason is thrown once. After that the loop has just ended.
    const { reason } = this.ending!;
    this.ending = { reason: undefined };
    if (reason !== undefined) throw this.errorFor(reason) as Error;
    return { done: true, value: undefined };
  }
}
