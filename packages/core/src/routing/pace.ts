/** Bytes in each millisecond that a program may add to the traffic while it is slow to read. */
const RATE = 8 * 1024;
/** Unused bytes of so many last milliseconds may be used later. */
const CREDIT = 10;

/**
 * Slows down a program that does not read. It never stops the program, because some read only after they have sent. A
 * program that never reads is too slow to harm others until it reaches the limit of its queue.
 */
export class Pace {
  /** The time of the program's next turn. */
  private due = -Infinity;

  /** Milliseconds until the program's turn. 0: it may send now. */
  wait(now: number): number {
    return Math.max(0, this.due - now);
  }

  reset(): void {
    this.due = -Infinity;
  }

  /** The program has added so many bytes to the traffic. */
  spend(bytes: number, now: number): void {
    this.due = Math.max(this.due, now - CREDIT) + bytes / RATE;
  }
}
