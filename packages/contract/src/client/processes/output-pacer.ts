const LINES_PER_SECOND = { each: 200, all: 1000 } as const;
/** The lines of so many milliseconds may come at once. */
const BURST_MS = 10_000;
/** A longer line counts as several. */
const LINE_LENGTH = 256;
/** So many of a program's last lines pass even during a flood, because they explain its end. */
const MIN_TAIL_LINES = 100;

/** A token bucket of lines, which can be overdrawn. */
export class LineBudget {
  private fullAt = 0;

  constructor(private readonly perSecond: number = LINES_PER_SECOND.all) {}

  get available(): number {
    return ((BURST_MS - Math.max(0, this.fullAt - performance.now())) * this.perSecond) / 1000;
  }

  /** Returns the milliseconds until the budget is no longer overdrawn. */
  spend(lines: number): number {
    const now = performance.now();
    this.fullAt = Math.max(this.fullAt, now) + (1000 * lines) / this.perSecond;
    return Math.max(0, this.fullAt - now - BURST_MS);
  }
}

/** Limits the rate at which a keeper sends output. It waits for a credit after each batch but its last. */
export class OutputPacer {
  private readonly own = new LineBudget(LINES_PER_SECOND.each);

  /** @param shared the budget of all programs */
  constructor(private readonly shared: LineBudget) {}

  /** Returns how many of a batch's first lines exceed the shared budget. */
  excessOf(lines: readonly string[]): number {
    let room = Math.max(MIN_TAIL_LINES, this.shared.available);
    return lines.findLastIndex((line) => (room -= costOf(line)) < 0) + 1;
  }

  /** Returns the milliseconds from this batch to the next credit. */
  delayAfter(lines: readonly string[]): number {
    const cost = lines.reduce((sum, line) => sum + costOf(line), 0);
    return Math.max(this.own.spend(cost), this.shared.spend(cost));
  }
}

function costOf({ length }: string): number {
  return Math.max(1, length / LINE_LENGTH);
}
