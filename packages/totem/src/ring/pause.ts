import type { Timer } from '@coterie/sdk';
import type { RingContext } from './context.js';

/**
 * Notices that this process has not run for a while. The packets that wait in its sockets are then old. The joins among
 * them would begin one membership round after the other (corosync e448603f), so the ring ignores joins until they are read.
 */
export class PauseDetector {
  private readonly timer: Timer;
  /** When this process was seen to run last, in milliseconds of the clock. */
  private last = 0;
  /** Milliseconds until it should look again. The token timeout may change meanwhile. */
  private interval = 0;

  constructor(private readonly r: RingContext) {
    this.timer = r.ports.timers.timer(() => this.tick());
  }

  start(): void {
    this.last = this.r.ports.clock.now();
    this.interval = this.r.settings.token / 5;
    this.timer.start(this.interval);
  }

  stop(): void {
    this.timer.stop();
  }

  private tick(): void {
    const now = this.r.ports.clock.now();
    const { token, join } = this.r.settings;
    if (now - this.last > token / 2 + this.interval) {
      this.r.joins.pausedAt = now;
      this.r.joins.ignoredUntil = now + join;
      this.r.ports.log.warn('this process was paused', { milliseconds: Math.round(now - this.last) });
    }
    this.start();
  }
}
