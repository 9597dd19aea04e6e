import type { Clock, Timer, Timers } from '@coterie/contract';

/** The largest number of milliseconds for a timeout of Node, which takes a larger one for 1. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** A timeout that is less early is never replaced, or restarts could keep a timer of 0 ms from running out. */
const MIN_EARLY_MS = 5;
/** Node.js truncates its clock, so a timeout can fire a millisecond early. From this length on, it gets one more. */
const PADDED_FROM_MS = 20;

/**
 * Timers on the event loop. A busy ring restarts its timers at every token, but few of them run out. So a restart only
 * moves a deadline, and a timeout that fires too early is set again. Waking an idle process for that costs a hundred
 * times as much as a new timeout, so one that covers less than half of the time is replaced.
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
  /** When `timeout` fires. Its delay is rounded up to whole milliseconds. */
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
    const early = this.deadline - this.wake;
    if (this.timeout !== undefined && early > -1 && early < Math.max(MIN_EARLY_MS, milliseconds / 2)) return;
    clearTimeout(this.timeout);
    this.arm(now);
  }

  stop(): void {
    if (!this.running) return;
    this.running = false;
    clearTimeout(this.timeout);
    this.timeout = undefined;
  }

  private arm(now: number): void {
    const delay = Math.min(Math.max(0, Math.ceil(this.deadline - now)), MAX_TIMEOUT_MS - 1);
    this.wake = now + delay;
    this.timeout = setTimeout(this.fire, delay < PADDED_FROM_MS ? delay : delay + 1);
  }

  private fired(): void {
    this.timeout = undefined;
    const now = this.clock.now();
    if (now < this.deadline) {
      this.arm(now);
      return;
    }
    this.running = false;
    this.expire();
  }
}
