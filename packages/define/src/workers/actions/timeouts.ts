// In Bun, the global object lacks `eventLoopUtilization` until this module has been loaded.
import { performance } from 'node:perf_hooks';

// Attempts that share a process can delay each other. If a timeout expires in a shared process that was busy, the
// timeout therefore starts again once. If the same happens a second time, the attempt is interrupted. The job's next
// attempt then runs in a process of its own, where a timeout is a failure.
//
// The process does not track which attempt occupies the event loop, because that would add work to every `await`.
// If the process blocks, the node therefore cannot tell which attempt is to blame, and repeats them separately.

/** A process counts as busy if its event loop has been occupied for more than this share of the time. */
const BUSY_SHARE = 0.5;

/** Measures the timeouts of the attempts that share this process, in wall time. */
export class Timeouts {
  private readonly timers = new Map<number, NodeJS.Timeout>();
  /** The attempts are numbered in the order of their starts. */
  private newest = 0;

  /** @param expired `isDoubtful` says that the other attempts may have used up the time, although it has started again */
  constructor(private readonly expired: (attempt: number, isDoubtful: boolean) => void) {}

  start(attempt: number, timeout: number, mayStartAgain = true): void {
    const newest = (this.newest = Math.max(this.newest, attempt));
    const hadCompany = this.timers.size > Number(!mayStartAgain);
    const before = performance.eventLoopUtilization();
    const check = (): void => {
      const wasShared = hadCompany || this.newest > newest;
      const isDoubtful = wasShared && performance.eventLoopUtilization(before).utilization > BUSY_SHARE;
      if (isDoubtful && mayStartAgain) this.start(attempt, timeout, false);
      else this.expired(attempt, isDoubtful);
    };
    this.timers.set(attempt, setTimeout(check, timeout));
  }

  stop(attempt: number): void {
    clearTimeout(this.timers.get(attempt));
    this.timers.delete(attempt);
  }
}
