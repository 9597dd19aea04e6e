import { Fifo } from './fifo.js';

type Step<T> = IteratorResult<T, undefined>;

/** Items between their producer and the `for await` that reads them. The producer decides what a long queue means. */
export class AsyncQueue<T> implements AsyncIterableIterator<T, undefined> {
  private readonly items = new Fifo<T>();
  /** The readers that wait for an item. They get undefined if none will follow. */
  private readonly readers: ((step: Step<T> | undefined) => void)[] = [];
  private ending: { reason: unknown } | undefined;

  /** @param onEnd is called once, when the producer ends the queue or the reader leaves its loop */
  constructor(private readonly onEnd?: () => void) {}

  /** The number of items that wait to be read. */
  get length(): number {
    return this.items.length;
  }

  get ended(): boolean {
    return this.ending !== undefined;
  }

  /** Does nothing after the end. @param keep drops the oldest item if more than this many would wait */
  push(item: T, keep = Infinity): void {
    if (this.ending !== undefined) return;
    const reader = this.readers.shift();
    if (reader !== undefined) return reader({ done: false, value: item });
    this.items.push(item);
    if (this.items.length > keep) this.items.shift();
  }

  /** No item will follow. The loop still reads those that wait, and then throws `reason` unless that is undefined. */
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

  /** What the reader gets for the reason of the end. The stack of an error that is made here leads to the reader. */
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
