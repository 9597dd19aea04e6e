/** A smaller text takes less time than its call. */
const LARGE_CHARS = 16_000;
const CHARS_PER_MS = 10_000;
const BURST_MS = 200;
/** For so long after a call, its user counts as present. */
const PRESENT_MS = 60_000;

/**
 * Limits the rate of each end user's large requests or results, using a leaky bucket. No limit applies while a user is
 * the only caller, or to programs, whose `user` is undefined.
 */
export class UserRates {
  /** When each user's bucket is empty, in the order of their last charges. */
  private readonly emptyAt = new Map<string, number>();
  private lastUser: string | undefined;
  private lastAt = -Infinity;
  /** When somebody other than {@link lastUser} was charged. */
  private otherAt = -Infinity;

  constructor(private readonly now: () => number) {}

  /** Returns the number of milliseconds that the user's next call must wait. */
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
