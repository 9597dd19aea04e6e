import type { Timer, Timers } from '@coterie/contract';

/** The pause between two rounds. The HTTP server checks the credentials of its streams as often. */
const INTERVAL_MS = 10_000;
/** A round proceeds in turns, so that other queries do not wait for all of it. */
const CHECKS_PER_TURN = 256;
const TURN_MS = 10;

/**
 * Runs the guard of each listener regularly. A guard can depend on the time or on an injected object, and no write
 * announces that these have changed.
 */
export class Rechecks<T> {
  private readonly all = new Set<T>();
  private readonly running = new Set<T>();
  /** The rest of the current round. */
  private round: T[] = [];
  private readonly timer: Timer;

  /** @param check must call `done` once */
  constructor(
    timers: Timers,
    private readonly check: (item: T, done: () => void) => void,
  ) {
    this.timer = timers.timer(() => this.turn());
  }

  add(item: T): void {
    this.all.add(item);
    if (!this.timer.running) this.timer.start(INTERVAL_MS);
  }

  delete(item: T): void {
    this.all.delete(item);
  }

  private turn(): void {
    const { all, running } = this;
    if (this.round.length === 0) this.round = [...all];
    const due = this.round.splice(-CHECKS_PER_TURN).filter((item) => all.has(item) && !running.has(item));
    if (this.round.length > 0) this.timer.start(TURN_MS);
    else if (all.size > 0) this.timer.start(INTERVAL_MS);
    for (const item of due) {
      running.add(item);
      this.check(item, () => void running.delete(item));
    }
  }
}
