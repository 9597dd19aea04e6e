import type { Clock } from '../ports/runtime.js';

/** The share by which a slewing clock runs faster or slower. */
const SLEW_RATE = 0.01;

/**
 * This node's estimate of the time on which the members agree: a time from the ordered messages, plus what the
 * monotonic clock has measured since. So nothing expires early because a node's wall clock is wrong, or is set.
 *
 * Its user chooses the time of a stopped clock, and so whether downtime counts. The port `AgreedTime` resumes at the
 * time of the state, and `defineEngine` at the time of most wall clocks.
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

  /** Milliseconds. */
  read(): number {
    return this.base === undefined ? this.whileStopped() : this.readAt(this.clock.now());
  }

  /** Starts a stopped clock at this time. A running clock only moves forward. */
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

  /** Lets a running clock gain this many milliseconds gradually, or lose them. */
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
