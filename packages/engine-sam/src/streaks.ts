import type { Clock, Timer, Timers } from '@coterie/sdk';

/** Milliseconds that a program has to run until its failures are forgotten: the default of `backoff_max`. */
const STABLE = 60_000;

/** Notices when programs that have failed stay up again. */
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
    this.due.set(id, this.clock.now() + STABLE);
    if (!this.timer.running) this.timer.start(STABLE);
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
