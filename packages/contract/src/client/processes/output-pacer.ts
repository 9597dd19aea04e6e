const LINES_PER_SECOND = { each: 200, all: 1000 } as const;
/** A longer line counts as several. */
const LINE_LENGTH = 256;

/** Limits the rate at which keepers send output. Each waits for a credit after a batch. */
export class OutputPacer {
  /** The time at which all batches so far are within the shared rate. */
  private freeAt = 0;

  /** Returns the milliseconds until the sender of this batch gets its next credit. */
  delayAfter(lines: readonly string[]): number {
    const cost = 1000 * lines.reduce((sum, { length }) => sum + Math.max(1, length / LINE_LENGTH), 0);
    const now = performance.now();
    this.freeAt = Math.max(this.freeAt, now) + cost / LINES_PER_SECOND.all;
    return Math.max(this.freeAt - now, cost / LINES_PER_SECOND.each);
  }
}
