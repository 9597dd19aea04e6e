/** The number of pings that the loss rate covers. */
const WINDOW = 100;
/** After this many consecutive answers, the loss is over. */
const RECOVERY_ANSWERS = 50;
/**
 * Fewer separate gaps do not count as packet loss, because a restart of the member or a short outage causes one too.
 */
const MIN_GAPS = 4;
/**
 * The interval between pings after a lost one. The regular pings alone would need half a minute to show a loss of 20 %.
 */
const INTERVAL_MS = 200;

/**
 * Measures the packet loss of a path by its pings. A ping is lost only if a later one is answered before it, so a late
 * answer from a busy or paused member is no loss.
 */
export class Loss {
  /** The number of answers in a row. */
  streak = 0;
  /** The unanswered pings, the oldest first. */
  private pending: { readonly at: number; readonly extra: boolean }[] = [];
  /** Whether each of the last pings was lost. Empty while there is no loss. */
  private outcomes: boolean[] = [];
  private lastPing = -Infinity;

  /** When an extra ping is due, which serves only this measurement. */
  get due(): number {
    return this.recent ? this.lastPing + INTERVAL_MS : Infinity;
  }

  sent(now: number, extra = false): void {
    this.lastPing = now;
    if (this.pending.push({ at: now, extra }) > WINDOW) this.pending.shift();
  }

  /**
   * Returns true if the ping was an extra one.
   * @param outage milliseconds from which a gap is an outage of the path, which does not count
   */
  answered(sentAt: number, outage: number): boolean {
    const gap = this.pending.findIndex(({ at }) => at === sentAt);
    if (gap < 0) return false;
    const { extra } = this.pending[gap]!;
    const lost = sentAt - this.pending[0]!.at < outage ? gap : 0;
    this.pending.splice(0, gap + 1);
    this.streak = gap > 0 ? 1 : this.streak + 1;
    if (this.streak >= RECOVERY_ANSWERS) this.outcomes.length = 0;
    else if (lost > 0 || this.recent)
      this.outcomes = [...this.outcomes, ...Array<boolean>(lost).fill(true), false].slice(-WINDOW);
    return extra;
  }

  /** Forgets the unanswered pings, because the path has just come up. */
  wentUp(): void {
    this.pending = [];
    this.streak = 0;
  }

  /** Whether a ping was lost lately, even a single one. */
  get recent(): boolean {
    return this.outcomes.length > 0;
  }

  /** The share of lost pings since the loss began; undefined unless it is sustained. */
  get rate(): number | undefined {
    const { outcomes } = this;
    const gaps = outcomes.filter((lost, i) => lost && !outcomes[i - 1]).length;
    return gaps < MIN_GAPS ? undefined : outcomes.filter(Boolean).length / outcomes.length;
  }
}
