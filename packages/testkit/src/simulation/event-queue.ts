interface QueuedEvent {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/**
 * The queue of events that drives virtual time. Events run in the order of their times, which are in milliseconds.
 * Events with the same time run in the order in which they were added.
 */
export class EventQueue {
  now = 0;
  private order = 0;
  private readonly heap: QueuedEvent[] = [];

  after(delay: number, run: () => void): void {
    this.at(this.now + delay, run);
  }

  /** Schedules `run` for the given time. If that time has passed, `run` is scheduled for the current time. */
  at(time: number, run: () => void): void {
    const event = { at: Math.max(this.now, time), order: this.order++, run };
    const { heap } = this;
    let i = heap.push(event) - 1;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      if (before(heap[parent]!, event)) break;
      heap[i] = heap[parent]!;
      i = parent;
    }
    heap[i] = event;
  }

  /** The time of the next event, or Infinity if the queue is empty. */
  get next(): number {
    return this.heap[0]?.at ?? Infinity;
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const first = this.heap[0];
    if (first === undefined) return false;
    const last = this.heap.pop()!;
    if (this.heap.length > 0) this.sink(last);
    this.now = first.at;
    first.run();
    return true;
  }

  /** Runs events until `condition` returns true. Returns false if that does not happen within `limit` milliseconds. */
  runUntil(condition: () => boolean, limit: number): boolean {
    const end = this.now + limit;
    while (!condition()) if (this.next > end || !this.step()) return false;
    return true;
  }

  /** Runs all events that are due within the next `milliseconds`, and advances the time by that amount. */
  runFor(milliseconds: number): void {
    const end = this.now + milliseconds;
    while (this.next <= end) this.step();
    this.now = end;
  }

  private sink(event: QueuedEvent): void {
    const { heap } = this;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
      if (before(event, heap[child]!)) break;
      heap[i] = heap[child]!;
      i = child;
    }
    heap[i] = event;
  }
}

function before(a: QueuedEvent, b: QueuedEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
