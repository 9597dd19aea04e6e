import type { Clock, Timer, Timers } from '@coterie/contract';

/** The largest number of milliseconds for a timeout of Node, which takes a larger one for 1. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** A timeout of this age is replaced at a restart. Waking an idle process in vain costs a hundred times as much. */
const REPLACE_AFTER_MS = 5;
/** Node.js truncates its clock, so a timeout can fire a millisecond early. From this length on, it gets one more. */
const PADDED_FROM_MS = 20;

/**
 * Timers on the event loop. A busy ring restarts its timers at every token, but few of them run out. So a restart in
 * quick succession only moves a deadline, and a timeout that fires too early is set again.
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
  /** The times at which `timeout` was set, and at which it fires. */
  private armedAt = 0;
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
    if (this.timeout !== undefined && this.wake <= this.deadline && now - this.armedAt < REPLACE_AFTER_MS)
      return;
    clearTimeout(this.timeout);
    this.arm(now);
  }

  stop(): void {
    this.running = false;
    clearTimeout(this.timeout);
    this.timeout = undefined;
  }

  private arm(now: number): void {
    const delay = Math.min(Math.max(0, Math.ceil(this.deadline - now)), MAX_TIMEOUT_MS - 1);
    this.armedAt = now;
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
