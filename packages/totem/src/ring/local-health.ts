/** A pause is remembered for this long. */
export const PAUSE_WINDOW_MS = 60_000;
/** Fewer pauses, as at a start or during a snapshot of the machine, do not predict more. */
const MIN_PAUSES = 3;
/** The token may meet several pauses in one rotation. */
const HEADROOM = 2;

/**
 * Estimates the token timeout that the recent pauses of this process require. This is the local health of Dadgar et
 * al., "Lifeguard: Local Health Awareness for More Accurate Failure Detection", 2018. All times are milliseconds.
 */
export class LocalHealth {
  private pauses: { readonly at: number; readonly length: number }[] = [];

  paused(now: number, length: number): void {
    this.pauses = [...this.recent(now), { at: now, length }];
  }

  /** Repeated pauses lengthen the timeout. A single one only keeps it from getting shorter than `current`. */
  needed(now: number, configured: number, current: number): number {
    const timeouts = this.recent(now)
      .map(({ length }) => configured * 2 ** Math.ceil(Math.log2((HEADROOM * length) / configured)))
      .sort((a, b) => b - a);
    const [longest = 0, second = 0] = timeouts;
    return Math.max(configured, Math.min(current, longest), timeouts.length >= MIN_PAUSES ? second : 0);
  }

  private recent(now: number): LocalHealth['pauses'] {
    return this.pauses.filter(({ at }) => now - at < PAUSE_WINDOW_MS);
  }
}
