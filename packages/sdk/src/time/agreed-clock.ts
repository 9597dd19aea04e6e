import type { Clock } from '../ports/runtime.js';

/**
 * This node's estimate of the time on which the members agree: a time from the ordered messages, plus what the monotonic clock
 * has measured since. So nothing expires early because a node's wall clock is wrong, or is set.
 *
 * Its user chooses the time of a stopped clock, and so whether downtime counts. The port `AgreedTime` resumes at the time of the
 * state, and `defineEngine` at the wall clock.
 */
export class AgreedClock {
  /** The agreed time at the monotonic time {@link setAt}. Undefined: the clock is stopped. */
  private base: number | undefined;
  private setAt = 0;

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly whileStopped: () => number,
  ) {}

  /** Milliseconds. */
  read(): number {
    return this.base === undefined ? this.whileStopped() : this.base + (this.clock.now() - this.setAt);
  }

  /** Starts a stopped clock at this time. A running clock only moves forward. */
  advanceTo(time: number): void {
    const now = this.clock.now();
    if (this.base !== undefined && time <= this.base + (now - this.setAt)) return;
    this.base = time;
    this.setAt = now;
  }

  stop(): void {
    this.base = undefined;
  }
}
