import type { Clock, Timer, Timers } from '@coterie/sdk';
import { Durations } from './durations.js';

const INTERVAL = 100;

/** Measures how late the event loop comes to a timer: as late as it would come to the token. */
export class LoopDelay {
  readonly delays = new Durations([0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5]);
  private readonly timer: Timer;
  private due = 0;

  constructor(
    private readonly clock: Clock,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.add(INTERVAL, this.clock.now() - this.due));
  }

  /** Takes the delay of any timer that is at least as frequent, which saves the wake-up for its own. */
  add(intervalMs: number, delayMs: number): void {
    if (intervalMs > INTERVAL) return;
    this.delays.add(Math.max(0, delayMs));
    this.start();
  }

  start(): void {
    this.due = this.clock.now() + INTERVAL;
    this.timer.start(INTERVAL);
  }

  stop(): void {
    this.timer.stop();
  }
}
