import { CoterieError } from '../diagnostics/coterie-error.js';
import { copyError } from './copy-error.js';
import { Fifo } from './fifo.js';

type Step<T> = IteratorResult<T, undefined>;

export interface EventQueueOwner {
  /** True: half of the limit is reached. False: there is room again. */
  full(queue: object, full: boolean): void;
  /** The reader has left the loop. */
  left(queue: object): void;
}

/** Events between the connection that receives them and the `for await` that reads them. */
export class EventQueue<T> implements AsyncIterableIterator<T, undefined> {
  private readonly events = new Fifo<T>();
  /** Readers that wait for an event. Undefined tells them that none will follow. */
  private readonly waiting: ((step: Step<T> | undefined) => void)[] = [];
  private ended = false;
  private reason: unknown;

  /** @param limit largest number of events that wait */
  constructor(
    private readonly limit: number,
    private readonly owner: EventQueueOwner,
  ) {}

  push(event: T): void {
    if (this.ended) return;
    const waiting = this.waiting.shift();
    if (waiting !== undefined) return waiting({ done: false, value: event });
    if (this.events.length >= this.limit) {
      this.end(
        new CoterieError(
          'COTERIE_E_CLIENT_OVERFLOW',
          `${this.limit} events wait to be read, and more came in`,
        ),
      );
      return this.owner.left(this);
    }
    this.events.push(event);
    if (this.events.length === Math.ceil(this.limit / 2)) this.owner.full(this, true);
  }

  /**
   * No event will follow. The loop still reads those that wait, and then throws `reason` unless that is undefined.
   */
  end(reason: unknown): void {
    if (this.ended) return;
    this.ended = true;
    this.reason = reason;
    for (const waiting of this.waiting.splice(0)) waiting(undefined);
  }

  next(): Promise<Step<T>> {
    if (this.events.length === 0) return this.wait();
    const step = { done: false, value: this.events.shift()! } as const;
    if (this.events.length === Math.floor(this.limit / 4)) this.owner.full(this, false);
    return Promise.resolve(step);
  }

  return(): Promise<Step<T>> {
    this.events.drain();
    this.end(undefined);
    this.reason = undefined;
    this.owner.left(this);
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Makes the error in the function that the reader waits for: its stack then leads to the reader. */
  private async wait(): Promise<Step<T>> {
    const step = this.ended
      ? undefined
      : await new Promise<Step<T> | undefined>((resolve) => this.waiting.push(resolve));
    return step ?? this.finish();
  }

  /** Throws the reason once. After that the loop has just ended. */
  private finish(): Step<T> {
    const { reason } = this;
    this.reason = undefined;
    if (reason === undefined) return { done: true, value: undefined };
    throw reason instanceof CoterieError ? copyError(reason) : (reason as Error);
  }
}
