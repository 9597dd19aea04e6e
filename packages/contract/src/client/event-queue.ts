import { CoterieError } from '../diagnostics/coterie-error.js';
import { AsyncQueue } from '../portable/async-queue.js';
import { copyError } from './copy-error.js';

export interface EventQueueOwner {
  /** Called with true when half of the limit is reached, and with false when there is room again. */
  full(queue: object, full: boolean): void;
  /** Called when the reader has left the loop, or when the queue has overflowed. */
  left(queue: object): void;
}

/**
 * Buffers the events of a connection for a `for await` loop, and applies backpressure. If the buffer exceeds its limit,
 * the loop throws COTERIE_E_CLIENT_OVERFLOW.
 */
export class EventQueue<T> extends AsyncQueue<T> {
  /** @param limit the maximum number of buffered events */
  constructor(
    private readonly limit: number,
    private readonly owner: EventQueueOwner,
  ) {
    super();
  }

  override push(event: T): void {
    if (this.ended) return;
    if (this.length >= this.limit) {
      const message = `${this.limit} events wait to be read, and more came in`;
      this.end(new CoterieError('COTERIE_E_CLIENT_OVERFLOW', message));
      return this.owner.left(this);
    }
    super.push(event);
    if (this.length === Math.ceil(this.limit / 2)) this.owner.full(this, true);
  }

  override next(): Promise<IteratorResult<T, undefined>> {
    const hasRoomAgain = this.length === Math.floor(this.limit / 4) + 1;
    const step = super.next();
    if (hasRoomAgain) this.owner.full(this, false);
    return step;
  }

  override return(): Promise<IteratorResult<T, undefined>> {
    const step = super.return();
    this.owner.left(this);
    return step;
  }

  protected override errorFor(reason: unknown): unknown {
    return reason instanceof CoterieError ? copyError(reason) : reason;
  }
}
