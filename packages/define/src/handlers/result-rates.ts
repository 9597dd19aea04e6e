/** A smaller result takes less time than the query itself. */
const LARGE_CHARS = 16_000;
const CHARS_PER_MS = 10_000;
const BURST_MS = 200;
/** For so long after a query, its user counts as present. */
const PRESENT_MS = 60_000;

/**
 * A leaky bucket for the large results of each end user. Turns in the query's thread are not enough: a large result
 * takes longer in the ring's thread and in the HTTP server, which serve in order of arrival. A user who is alone has no
 * limit, and neither have programs.
 */
export class ResultRates {
  /** When each user's bucket is empty, in the order of their last results. */
  private readonly emptyAt = new Map<string, number>();
  private lastUser: string | undefined;
  private lastAt = -Infinity;
  /** When somebody other than {@link lastUser} had a result. */
  private otherAt = -Infinity;

  constructor(private readonly now: () => number) {}

  /** How long the user's next query has to wait. */
  delayMs(user: string | undefined): number {
    const emptyAt = user === undefined ? undefined : this.emptyAt.get(user);
    return emptyAt === undefined ? 0 : Math.max(0, emptyAt - BURST_MS - this.now());
  }

  charge(user: string | undefined, chars: number): void {
    const now = this.now();
    if (user !== this.lastUser) this.otherAt = this.lastAt;
    this.lastUser = user;
    this.lastAt = now;
    if (user === undefined || chars < LARGE_CHARS || now - this.otherAt > PRESENT_MS) return;
    const from = Math.max(now, this.emptyAt.get(user) ?? now);
    this.emptyAt.delete(user);
    for (const [other, at] of this.emptyAt) {
      if (at > now) break;
      this.emptyAt.delete(other);
    }
    this.emptyAt.set(user, from + chars / CHARS_PER_MS);
  }
}
