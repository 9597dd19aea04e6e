import { performance } from 'node:perf_hooks';
import type { Clock, Timer, Timers } from '@coterie/sdk';

/** Node.js takes a longer timeout for 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The clock and the timers of this process. */
export const ownTime: Clock & Timers = {
  now: () => performance.now(),
  wall: () => Date.now(),
  timer: (expire) => new OwnTimer(expire),
};

class OwnTimer implements Timer {
  private timeout: NodeJS.Timeout | undefined;

  constructor(private readonly expire: () => void) {}

  get running(): boolean {
    return this.timeout !== undefined;
  }

  start(milliseconds: number): void {
    clearTimeout(this.timeout);
    this.timeout = setTimeout(
      () => {
        this.timeout = undefined;
        this.expire();
      },
      Math.min(milliseconds, MAX_TIMEOUT_MS),
    );
  }

  stop(): void {
    clearTimeout(this.timeout);
    this.timeout = undefined;
  }
}
