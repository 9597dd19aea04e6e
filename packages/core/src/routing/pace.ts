/** The rate to which a slow reader is throttled. */
const BYTES_PER_MS = 8 * 1024;
/** The burst allowance: the unused budget of this period may be spent later. */
const BURST_MS = 10;

/**
 * Throttles a program that does not read. It never blocks the program, because some read only after they have sent. A
 * program that never reads is too slow to harm others before it reaches the limit of its queue.
 */
export class Pace {
  /** When the program may send next. */
  private due = -Infinity;

  /** Returns the milliseconds until the program may send, or 0 if it may send now. */
  wait(now: number): number {
    return Math.max(0, this.due - now);
  }

  reset(): void {
    this.due = -Infinity;
  }

  /** Charges the program for this much traffic. */
  spend(bytes: number, now: number): void {
    this.due = Math.max(this.due, now - BURST_MS) + bytes / BYTES_PER_MS;
  }
}
