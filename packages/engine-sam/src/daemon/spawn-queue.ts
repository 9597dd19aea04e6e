import type { Clock, Timer, Timers } from '@coterie/sdk';

/** After so many milliseconds of starting processes, the ring gets as many. */
const SLICE_MS = 10;

/** Spreads the starts of processes over time, because each one blocks the ring's thread for a fork. */
export class SpawnQueue {
  private readonly jobs = new Set<() => void>();
  private readonly timer: Timer;
  private spent = 0;
  private draining = false;

  constructor(
    timers: Timers,
    private readonly clock: Clock,
  ) {
    this.timer = timers.timer(() => {
      this.spent = 0;
      this.drain();
    });
  }

  /** Runs a job now or later. A job that already waits is not added again. */
  add(job: () => void): void {
    this.jobs.add(job);
    if (!this.draining && this.spent < SLICE_MS) this.drain();
  }

  private drain(): void {
    if (this.jobs.size === 0) return;
    this.draining = true;
    try {
      for (const job of this.jobs) {
        const began = this.clock.now();
        this.jobs.delete(job);
        job();
        this.spent += this.clock.now() - began;
        if (this.spent >= SLICE_MS) break;
      }
    } finally {
      this.draining = false;
      this.timer.start(SLICE_MS);
    }
  }
}
