/** A node that has not answered by then is left for the next one. */
const MIN_TIMEOUT_MS = 2000;
/** A node gives up a call after 10 s by itself. */
const MAX_TIMEOUT_MS = 12_000;
const LATENCY_FACTOR = 4;
/** How long a slow answer is remembered. */
const MEMORY_MS = 30_000;
/** After a pause of this process, timers fire before the answers that have arrived meanwhile are read. */
const GRACE_MS = 50;

/**
 * Decides when an attempt has timed out. That follows the latest answers: to repeat calls that are only slow would add
 * to the load.
 */
export class AttemptTimer {
  private slowest = { latencyMs: 0, at: -Infinity };

  /**
   * Runs `attempt`, and calls `expired` if that takes too long.
   * @param attempt calls its argument when a part of the answer has arrived, which restarts the time
   * @param round how often all nodes have failed. Each doubles the time.
   */
  async time<T>(
    round: number,
    attempt: (progressed: () => void) => Promise<T>,
    expired: () => void,
  ): Promise<T> {
    const began = performance.now();
    let heardAt = began;
    const leftMs = (): number => heardAt + this.timeoutMs * 2 ** Math.min(round, 16) - performance.now();
    const check = (): void => (leftMs() > 0 ? wait() : expired());
    const wait = (): void => void (timer = setTimeout(() => (timer = setTimeout(check, GRACE_MS)), leftMs()));
    let timer: ReturnType<typeof setTimeout> | undefined;
    wait();
    try {
      const result = await attempt(() => (heardAt = performance.now()));
      const at = performance.now();
      if (at - began > this.latencyMs) this.slowest = { latencyMs: at - began, at };
      return result;
    } finally {
      clearTimeout(timer);
    }
  }

  private get latencyMs(): number {
    return performance.now() < this.slowest.at + MEMORY_MS ? this.slowest.latencyMs : 0;
  }

  private get timeoutMs(): number {
    return Math.min(MAX_TIMEOUT_MS, Math.max(MIN_TIMEOUT_MS, LATENCY_FACTOR * this.latencyMs));
  }
}
