import type { Timer, Timers } from '@coterie/contract';
import type { Guard } from './guard.js';

/** The timers of one engine. They end with it, and an error in one of them does not reach the daemon. */
export class EngineTimers implements Timers {
  /**
   * Only the running timers. An engine may create one for each connection, and stopped ones must not stay in memory.
   */
  private readonly running = new Set<Timer>();
  private ended = false;

  constructor(
    private readonly source: Timers,
    private readonly guard: Guard,
  ) {}

  timer(expire: () => void): Timer {
    const { running, guard } = this;
    const timer = this.source.timer(() => {
      running.delete(timer);
      guard.runReplicated('a timer', expire, undefined, false);
    });
    return {
      get running() {
        return timer.running;
      },
      start: (milliseconds) => {
        if (this.ended) return;
        running.add(timer);
        timer.start(milliseconds);
      },
      stop: () => {
        running.delete(timer);
        timer.stop();
      },
    };
  }

  end(): void {
    this.ended = true;
    for (const timer of this.running) timer.stop();
    this.running.clear();
  }
}
