import type { Terminator } from '@coterie/contract/host';
import type { TimeLimit } from './port.js';
import { isDebuggerAttached } from './debugger.js';
import { holdingOutput } from './held-output.js';
import { runTerminable, timeLimitExceeded } from './terminable.js';
import { threadCpuMs } from './thread-cpu.js';

/** A job has exceeded its limit with this share of it in CPU time. The rest allows for the noise of the measurement. */
export const EXCEEDED_SHARE = 0.8;
/**
 * A job has also exceeded it with this multiple in real time, over at least two runs: one may have met a pause of the
 * machine.
 */
export const MAX_BLOCKED_FACTOR = 2.5;
const MAX_REMEMBERED_JOBS = 4096;

/** What the terminated runs of a job have used. */
interface Usage {
  cpuMs: number;
  realMs: number;
  runs: number;
}

/**
 * Terminates the work after a span of real time, so the token never waits longer. That also hits innocent jobs on a
 * paused or starved node: so a job is run again until its runs have used the limit in CPU time, or have blocked for
 * much longer. Give each `run` many jobs.
 */
export class RealTimeLimit implements TimeLimit {
  private readonly used = new Map<string, Usage>();
  private job = '';
  private jobBegan = 0;

  constructor(
    private readonly limitMs: number,
    private readonly terminator: Terminator = runTerminable,
  ) {}

  run(work: () => void): boolean {
    if (this.limitMs === Infinity || isDebuggerAttached()) {
      work();
      return true;
    }
    const cpuBefore = threadCpuMs();
    let began = 0;
    this.job = '';
    const finished = holdingOutput(() =>
      this.terminator(() => {
        began = performance.now();
        work();
      }, this.limitMs),
    );
    if (!finished) this.charge(threadCpuMs() - cpuBefore - (this.jobBegan - began));
    return finished;
  }

  runOnce(work: () => void): boolean {
    return this.run(work);
  }

  begin(job: string, attempts = 1): void {
    this.job = job;
    this.jobBegan = performance.now();
    const usage = this.used.size > 0 ? this.used.get(job) : undefined;
    if (usage === undefined) return;
    const allowedMs = attempts * this.limitMs;
    const hasBlocked = usage.runs > attempts && usage.realMs >= allowedMs * MAX_BLOCKED_FACTOR;
    if (hasBlocked || usage.cpuMs >= allowedMs * EXCEEDED_SHARE) throw timeLimitExceeded(this.limitMs);
  }

  private charge(cpuMs: number): void {
    const { used, job } = this;
    const usage = used.get(job) ?? { cpuMs: 0, realMs: 0, runs: 0 };
    usage.cpuMs += Math.min(this.limitMs, Math.max(0, cpuMs));
    usage.realMs += performance.now() - this.jobBegan;
    usage.runs++;
    used.set(job, usage);
    if (used.size > MAX_REMEMBERED_JOBS) used.delete(used.keys().next().value!);
  }
}
