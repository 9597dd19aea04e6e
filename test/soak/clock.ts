import { setTimeout as sleep } from 'node:timers/promises';

/** The time of one run, for the tasks that go on side by side. */
export class Clock {
  private readonly began = performance.now();
  private readonly failure = new AbortController();

  constructor(readonly duration: number) {}

  get seconds(): number {
    return Math.round((performance.now() - this.began) / 1000);
  }

  async reach(seconds: number): Promise<void> {
    const ms = Math.max(0, this.began + 1000 * seconds - performance.now());
    await sleep(ms, undefined, { signal: this.failure.signal });
  }

  async every(pause: number, step: () => unknown): Promise<void> {
    while (this.seconds + pause < this.duration) {
      await this.reach(this.seconds + pause);
      await step();
    }
  }

  /** The first failure ends the other tasks, and waits for them: a restart must not start a node after the clean-up. */
  async run<T extends Promise<unknown>[]>(...tasks: T): Promise<{ [K in keyof T]: Awaited<T[K]> }> {
    try {
      return await Promise.all(tasks);
    } finally {
      this.failure.abort();
      await Promise.allSettled(tasks);
    }
  }
}
