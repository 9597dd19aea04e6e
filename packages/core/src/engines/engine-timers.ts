import type { Timer, Timers } from '@coterie/sdk';
import type { Guard } from './guard.js';

/** The timers of one engine. They end with it, and an error in one of them does not reach the daemon. */
export class EngineTimers implements Timers {
  /**
   * Only timers that run: an engine may make one for each connection, and the stopped ones must not stay in memory.
   */
  private readonly running = new Set<Timer>();
  private ended = false;

  constructor(
    private readonly source: Timers,
    private readonly guard: Guard,
  ) {}

  timer(expire: () => void): Timer {
    const over = () => this.ended;
    return new EngineTimer(this.source, this.running, over, () =>
      this.guard.runReplicated('a timer', expire, undefined, false),
    );
  }

  end(): void {
    this.ended = true;
    for (const timer of this.running) timer.stop();
  }
}

class EngineTimer implements Timer {
  private readonly timer: Timer;

  /**
   * @param all the running timers of the engine
   * @param over returns true after the engine has ended: its timers then do not start any more
   */
  constructor(
    source: Timers,
    private readonly all: Set<Timer>,
    private readonly over: () => boolean,
    expire: () => void,
  ) {
    this.timer = source.timer(() => {
      all.delete(this);
      expire();
    });
  }

  get running(): boolean {
    return this.timer.running;
  }

  start(milliseconds: number): void {
    if (this.over()) return;
    this.all.add(this);
    this.timer.start(milliseconds);
  }

  stop(): void {
    this.all.delete(this);
    this.timer.stop();
  }
}
