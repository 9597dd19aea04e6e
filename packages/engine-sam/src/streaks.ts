import type { Clock, Timer, Timers } from '@coterie/sdk';

/** How long a program has to run before its failures are forgotten. This is the default of `backoff_max`. */
const STABLE_AFTER_MS = 60_000;

/** Detects when a program that has failed has become stable again. */
export class Streaks {
  /** For each running program, the time at which it has recovered; the earliest first. */
  private readonly due = new Map<string, number>();
  private readonly timer: Timer;

  constructor(
    timers: Timers,
    private readonly clock: Clock,
    private readonly recovered: (id: string) => void,
  ) {
    this.timer = timers.timer(() => this.expired());
  }

  runs(id: string): void {
    if (this.due.has(id)) return;
    this.due.set(id, this.clock.now() + STABLE_AFTER_MS);
    if (!this.timer.running) this.timer.start(STABLE_AFTER_MS);
  }

  ended(id: string): void {
    this.due.delete(id);
  }

  private expired(): void {
    const now = this.clock.now();
    for (const [id, due] of this.due) {
      if (due > now) return this.timer.start(due - now);
      this.due.delete(id);
      this.recovered(id);
    }
  }
}
