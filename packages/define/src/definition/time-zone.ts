export const DAY_MS = 86_400_000;

const OFFSET = /GMT(?:([+-])(\d+):(\d+)(?::(\d+))?)?$/;

/**
 * Converts between instants and the local times of a zone. A local time is given as the instant at which UTC shows it.
 */
export class TimeZone {
  private readonly format: Intl.DateTimeFormat;

  /** @throws RangeError for an unknown zone */
  constructor(timeZone: string) {
    this.format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  }

  /** Milliseconds by which local time is ahead of UTC. */
  offsetAt(instant: number): number {
    const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(this.format.format(instant))!;
    return (sign === '-' ? -1000 : 1000) * (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
  }

  /**
   * Returns the first instant with the offset of `to`, or undefined if `from` has that offset. The two must
   * be at most a few days apart.
   */
  changeBetween(from: number, to: number): number | undefined {
    const offset = this.offsetAt(from);
    if (this.offsetAt(to) === offset) return undefined;
    while (to - from > 1) {
      const middle = Math.floor((from + to) / 2);
      if (this.offsetAt(middle) === offset) from = middle;
      else to = middle;
    }
    return Math.floor(to);
  }

  /** The first instant at which the clocks show this local time, or have skipped it. */
  firstReaches(local: number): number {
    const byEarlier = local - this.offsetAt(local - DAY_MS);
    if (byEarlier + this.offsetAt(byEarlier) === local) return byEarlier;
    const byLater = local - this.offsetAt(local + DAY_MS);
    return byLater + this.offsetAt(byLater) === local ? byLater : this.changeBetween(byLater, byEarlier)!;
  }
}
