/** The number of pings that the loss rate covers: about a minute with the default timeouts. */
const WINDOW = 64;
/** After so many answers in a row, the loss is over. */
const RECOVERED = 30;
/** Fewer separate gaps are no packet loss: a restart of the member or a short outage makes one, too. */
const LEAST_GAPS = 4;

/**
 * Measures the packet loss of a path by its pings. A ping is lost only if a later one is answered before it, so a late answer
 * from a busy or paused member is no loss.
 */
export class Loss {
  /** When the unanswered pings left, the oldest first. */
  private pending: number[] = [];
  /** Whether each of the last pings was lost. Empty while there is no loss. */
  private outcomes: boolean[] = [];
  /** The number of answers in a row. */
  private streak = 0;

  sent(now: number): void {
    if (this.pending.push(now) > WINDOW) this.pending.shift();
  }

  /** @param outage milliseconds from which a gap is an outage of the path, which does not count */
  answered(sentAt: number, outage: number): void {
    const gap = this.pending.indexOf(sentAt);
    if (gap < 0) return;
    const counts = gap > 0 && sentAt - this.pending[0]! < outage;
    this.pending.splice(0, gap + 1);
    this.streak = gap > 0 ? 1 : this.streak + 1;
    if (this.streak >= RECOVERED) this.outcomes.length = 0;
    else if (counts || this.recent)
      this.outcomes = [...this.outcomes, ...Array<boolean>(counts ? gap : 0).fill(true), false].slice(
        -WINDOW,
      );
  }

  /** Forgets the unanswered pings, because the path has just come up. */
  wentUp(): void {
    this.pending = [];
  }

  /** Whether a ping was lost lately, even a single one. */
  get recent(): boolean {
    return this.outcomes.length > 0;
  }

  /** The share of lost pings since the loss began; undefined unless it is sustained. */
  get rate(): number | undefined {
    const { outcomes } = this;
    const gaps = outcomes.filter((lost, i) => lost && !outcomes[i - 1]).length;
    return gaps < LEAST_GAPS ? undefined : outcomes.filter(Boolean).length / outcomes.length;
  }
}
