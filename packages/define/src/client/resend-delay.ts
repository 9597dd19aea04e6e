const MIN_MS = 5;
const MAX_MS = 50;
/** Refusals that are further apart belong to different outages. */
const OUTAGE_GAP_MS = 1000;

/**
 * The delay before a refused call is retried: a fifth of the outage so far. A change of the ring takes milliseconds,
 * and a loss of quorum may take hours.
 */
export class ResendDelay {
  private first = 0;
  private last = -Infinity;

  next(now: number): number {
    if (now - this.last > OUTAGE_GAP_MS) this.first = now;
    this.last = now;
    return Math.min(MAX_MS, Math.max(MIN_MS, Math.ceil((now - this.first) / 5)));
  }
}
