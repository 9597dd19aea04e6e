/** This many records may come at once, and one more after each of these periods, in milliseconds. */
const BURST = 100;
const PERIOD = 20_000;

/** Rate-limits a kind of record, so that a flapping ring does not displace the records of the cause. */
export class TokenBucket {
  private left = BURST;
  private at = 0;

  /** Returns false if the rate is exceeded. @param now in milliseconds of the monotonic clock */
  take(now: number): boolean {
    this.left = Math.min(BURST, this.left + (now - this.at) / PERIOD);
    this.at = now;
    if (this.left < 1) return false;
    this.left--;
    return true;
  }
}
