import type { Clock } from '../ports/runtime.js';

/** The share by which a slewing clock runs faster or slower. */
const SLEW_RATE = 0.01;

/**
 * This node's estimate of the time on which the members agree. It is the last time received in an ordered message, plus
 * the time that the monotonic clock has measured since then. Nothing therefore expires early because a node's wall
 * clock is wrong or is adjusted.
 *
 * The code that creates the clock chooses which time it shows while stopped, and thereby whether downtime counts. The
 * port `AgreedTime` resumes at the time that is stored with the state, whereas `defineEngine` resumes at the time that
 * most of the members' wall clocks show.
 */
export class AgreedClock {
  /** The agreed time at the monotonic time {@link setAt}. Undefined if the clock is stopped. */
  private base: number | undefined;
  private setAt = 0;
  /** What the clock has yet to gain since {@link setAt}. Negative: to lose. */
  private slewMs = 0;

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly whileStopped: () => number,
  ) {}

  get running(): boolean {
    return this.base !== undefined;
  }

  /** Returns the current estimate of the agreed time, in milliseconds. */
  read(): number {
    return this.base === undefined ? this.whileStopped() : this.readAt(this.clock.now());
  }

  /**
   * Sets the clock to `time`, and starts it if it is stopped. A running clock never moves backwards, so it ignores an
   * earlier time.
   */
  advanceTo(time: number): void {
    const now = this.clock.now();
    if (this.base !== undefined) {
      const ahead = time - this.readAt(now);
      if (ahead <= 0) return;
      // The slew keeps its goal, or ends there.
      const left = this.slewMs - this.slewedAt(now);
      this.slewMs = left > 0 ? Math.max(0, left - ahead) : left < 0 ? left - ahead : 0;
    }
    this.base = time;
    this.setAt = now;
  }

  /** Gradually adjusts a running clock by this many milliseconds. A negative value slows the clock down. */
  slew(milliseconds: number): void {
    const now = this.clock.now();
    this.base = this.readAt(now);
    this.setAt = now;
    this.slewMs = milliseconds;
  }

  stop(): void {
    this.base = undefined;
    this.slewMs = 0;
  }

  private readAt(now: number): number {
    return this.base! + (now - this.setAt) + this.slewedAt(now);
  }

  private slewedAt(now: number): number {
    const most = (now - this.setAt) * SLEW_RATE;
    return Math.max(-most, Math.min(most, this.slewMs));
  }
}
