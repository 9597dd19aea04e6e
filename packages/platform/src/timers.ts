import type { Clock, Timer, Timers } from '@coterie/sdk';

/** The largest number of milliseconds for a timeout of Node, which takes a larger one for 1. */
const LONGEST = 2 ** 31 - 1;

/**
 * Timers on the event loop. The ring restarts its timers at every token, but few of them run out. So a restart only
 * moves a deadline, and a timeout that fires too early is set again.
 */
export class SystemTimers implements Timers {
  constructor(private readonly clock: Clock) {}

  timer(expire: () => void): Timer {
    return new SystemTimer(this.clock, expire);
  }
}

class SystemTimer implements Timer {
  running = false;
  private deadline = 0;
  private timeout: NodeJS.Timeout | undefined;
  /** The time at which `timeout` fires. */
  private wake = 0;
  private readonly fire = () => this.fired();

  constructor(
    private readonly clock: Clock,
    private readonly expire: () => void,
  ) {}

  start(milliseconds: number): void {
    const now = this.clock.now();
    this.deadline = now + milliseconds;
    this.running = true;
    if (this.timeout === undefined) this.arm(now);
    else if (this.wake > this.deadline) {
      clearTimeout(this.timeout);
      this.arm(now);
    } else this.timeout.ref();
  }

  stop(): void {
    this.running = false;
    this.timeout?.unref();
  }

  private arm(now: number): void {
    const delay = Math.min(Math.max(0, Math.ceil(this.deadline - now)), LONGEST);
    this.wake = now + delay;
    this.timeout = setTimeout(this.fire, delay);
  }

  private fired(): void {
    this.timeout = undefined;
    if (!this.running) return;
    const now = this.clock.now();
    if (now < this.deadline) {
      this.arm(now);
      return;
    }
    this.running = false;
    this.expire();
  }
}
