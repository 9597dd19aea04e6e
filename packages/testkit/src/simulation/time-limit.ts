import { runTerminable, threadCpuMs, type TimeLimit, timeLimitExceeded } from '@coterie/define/internal';
import type { Prng } from './prng.js';

/** One overrun may be a garbage collection or the compilation of a schema. */
const OVERRUNS_TO_CONVICT = 2;
/** The first timeout in real time, as a multiple of the limit in CPU time. */
const FIRST_TIMEOUT_FACTOR = 1.25;
/** Work that cannot be repeated must not be terminated because the machine is busy. */
const ONCE_TIMEOUT_FACTOR = 10;
const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));

/**
 * The time limit of handlers in a simulation. Only real time can stop an endless loop, so this class keeps that from
 * showing: after any other termination it rewinds the node's random numbers and repeats the work. Its caller sees a
 * termination only inside a job that has used the limit in CPU time twice, and so at the same place on each machine.
 */
export class SimulatedTimeLimit implements TimeLimit {
  /** By job, the terminations that the caller has seen. */
  private readonly terminations = new Map<string, number>();
  /** By job, in the current `run`. */
  private readonly overruns = new Map<string, number>();
  private job = '';
  private jobBeganCpuMs = 0;

  constructor(
    private readonly limitMs: number,
    private readonly random: Prng,
  ) {}

  run(work: () => void): boolean {
    if (this.limitMs === Infinity) {
      work();
      return true;
    }
    const rewind = this.random.mark();
    this.overruns.clear();
    for (let timeoutMs = FIRST_TIMEOUT_FACTOR * this.limitMs; ;) {
      const overrunsBefore = this.overrunCount;
      this.job = '';
      this.jobBeganCpuMs = threadCpuMs();
      const finished = runTerminable(work, timeoutMs);
      this.endJob();
      const hasOverrun = this.overrunCount > overrunsBefore;
      if (finished && !hasOverrun) return true;
      rewind();
      if (this.isConvicted(this.job) && (!finished || this.job === '')) break;
      if (!hasOverrun) timeoutMs *= 2;
    }
    this.terminations.set(this.job, (this.terminations.get(this.job) ?? 0) + 1);
    return false;
  }

  runOnce(work: () => void): boolean {
    return runTerminable(work, ONCE_TIMEOUT_FACTOR * this.limitMs);
  }

  begin(job: string, attempts = 1): void {
    if (this.limitMs === Infinity) return;
    this.endJob();
    this.job = job;
    if ((this.terminations.get(job) ?? 0) >= attempts) throw timeLimitExceeded(this.limitMs);
    // It is too slow, but it ends. The caller must see it terminated, as an endless one.
    if (this.isConvicted(job)) Atomics.wait(NEVER_NOTIFIED, 0, 0);
  }

  private get overrunCount(): number {
    return [...this.overruns.values()].reduce((sum, count) => sum + count, 0);
  }

  private isConvicted(job: string): boolean {
    return (this.overruns.get(job) ?? 0) >= OVERRUNS_TO_CONVICT;
  }

  private endJob(): void {
    const now = threadCpuMs();
    if (now - this.jobBeganCpuMs >= this.limitMs)
      this.overruns.set(this.job, (this.overruns.get(this.job) ?? 0) + 1);
    this.jobBeganCpuMs = now;
  }
}
