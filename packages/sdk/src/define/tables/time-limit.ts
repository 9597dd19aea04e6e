import type { TimeLimit } from '../../ports/time-limits.js';
import { runTerminable, timeLimitExceeded } from './terminable.js';
import { threadCpuMs } from './thread-cpu.js';

/** A job has exceeded its limit with this share of it in CPU time. The rest allows for the noise of the measurement. */
const EXCEEDED_SHARE = 0.8;
const MAX_REMEMBERED_JOBS = 4096;

/**
 * Terminates the work after a span of real time, so the token never waits longer. That also hits innocent jobs on a paused or
 * starved node: so a job is run again until its attempts have used the limit in CPU time. Give each `run` many jobs.
 */
export class RealTimeLimit implements TimeLimit {
  private readonly usedMs = new Map<string, number>();
  private job = '';
  private jobBegan = 0;

  constructor(private readonly limitMs: number) {}

  run(work: () => void): boolean {
    if (this.limitMs === Infinity) return (work(), true);
    const cpuBefore = threadCpuMs();
    let began = 0;
    this.job = '';
    const finished = runTerminable(() => {
      began = performance.now();
      work();
    }, this.limitMs);
    if (!finished) this.charge(threadCpuMs() - cpuBefore - (this.jobBegan - began));
    return finished;
  }

  runOnce(work: () => void): boolean {
    return this.run(work);
  }

  begin(job: string, attempts = 1): void {
    this.job = job;
    this.jobBegan = performance.now();
    if (this.usedMs.size > 0 && (this.usedMs.get(job) ?? 0) >= attempts * this.limitMs * EXCEEDED_SHARE)
      throw timeLimitExceeded(this.limitMs);
  }

  private charge(milliseconds: number): void {
    const { usedMs, job } = this;
    usedMs.set(job, (usedMs.get(job) ?? 0) + Math.min(this.limitMs, Math.max(0, milliseconds)));
    if (usedMs.size > MAX_REMEMBERED_JOBS) usedMs.delete(usedMs.keys().next().value!);
  }
}
