import type { Timer, Timers } from '@coterie/contract';

const FIRST_DELAY_MS = 2000;
/** Each try runs the top level of the engine's modules again. */
const MAX_DELAY_MS = 5 * 60_000;

/** Remembers why another thread or process could not load an engine's code, and tries again in the background. */
export class LoadRetry {
  /** Undefined unless the last load has failed. */
  failure: string | undefined;
  private delayMs = FIRST_DELAY_MS;
  private readonly timer: Timer;

  /** @param load must lead to {@link failed} or {@link loaded} */
  constructor(timers: Timers, load: () => void) {
    this.timer = timers.timer(() => {
      this.delayMs = Math.min(MAX_DELAY_MS, 2 * this.delayMs);
      load();
    });
  }

  failed(reason: string): void {
    this.failure = reason;
    this.timer.start(this.delayMs);
  }

  loaded(): void {
    this.failure = undefined;
    this.delayMs = FIRST_DELAY_MS;
    this.timer.stop();
  }

  stop(): void {
    this.timer.stop();
  }
}
