export interface Appointment {
  readonly id: number;
  readonly due: number;
  /** The call, serialised. */
  readonly line: string;
}

export interface SavedAgenda {
  readonly next: number;
  readonly timers: readonly (readonly [id: number, due: number, line: string])[];
}

/** The agreed timers of an engine. They run in the order of their times, and then of their numbers. */
export class Agenda {
  /** The number of the next timer. */
  next = 1;
  private readonly timers = new Map<number, Appointment>();
  /** A binary heap. Cancelled timers stay in it until they reach its top or outnumber the others. */
  private heap: Appointment[] = [];

  constructor(saved?: SavedAgenda) {
    if (saved === undefined) return;
    this.next = saved.next;
    for (const [id, due, line] of saved.timers) this.timers.set(id, { id, due, line });
    this.rebuild();
  }

  save(): SavedAgenda {
    return {
      next: this.next,
      timers: Array.from(this.timers.values(), ({ id, due, line }) => [id, due, line]),
    };
  }

  get first(): Appointment | undefined {
    return this.heap[0];
  }

  add(due: number, line: string): number {
    const { heap } = this;
    const timer = { id: this.next++, due, line };
    this.timers.set(timer.id, timer);
    let at = heap.length;
    for (let parent = (at - 1) >> 1; at > 0 && order(timer, heap[parent]!) < 0; parent = (at - 1) >> 1) {
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = timer;
    return timer.id;
  }

  delete(id: number): boolean {
    if (!this.timers.delete(id)) return false;
    if (this.heap.length > 2 * this.timers.size + 64) this.rebuild();
    while (this.heap.length > 0 && !this.timers.has(this.heap[0]!.id)) this.pop();
    return true;
  }

  private rebuild(): void {
    this.heap = [...this.timers.values()].sort(order);
  }

  private pop(): void {
    const { heap } = this;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && order(heap[child + 1]!, heap[child]!) < 0) child++;
      if (order(last, heap[child]!) < 0) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}

function order(a: Appointment, b: Appointment): number {
  return a.due - b.due || a.id - b.id;
}
