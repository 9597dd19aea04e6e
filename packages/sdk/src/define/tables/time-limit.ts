import { Script, createContext } from 'node:vm';
import { threadCpuMs } from './thread-cpu.js';

/** A job has exceeded its limit with this share of it in CPU time. The rest allows for the noise of the measurement. */
const EXCEEDED_SHARE = 0.8;
const MAX_REMEMBERED_JOBS = 4096;

let sandbox: { readonly context: { work?: (() => void) | undefined }; readonly script: Script } | undefined;

/**
 * Stops endless loops. V8 terminates the work after a time on the wall clock, so the token never waits longer. That also hits
 * innocent jobs on a paused or starved node: so a job is run again until its attempts have used the limit in CPU time.
 *
 * A termination runs no `finally`, so the work may change only what its caller can drop. Each `run` starts a thread, which takes
 * some 0.1 ms: give it many jobs.
 */
export class TimeLimit {
  private readonly usedMs = new Map<string, number>();
  private job = '';
  private jobBegan = 0;

  constructor(private readonly limitMs: number) {}

  /** False: the work was terminated. */
  run(work: () => void): boolean {
    if (this.limitMs === Infinity) return (work(), true);
    const { context, script } = (sandbox ??= { context: createContext({}), script: new Script('work()') });
    const cpuBefore = threadCpuMs();
    let began = 0;
    let finished = false;
    this.job = '';
    context.work = () => {
      began = performance.now();
      work();
      finished = true;
    };
    try {
      script.runInContext(context, { timeout: Math.ceil(this.limitMs), displayErrors: false });
    } catch (error) {
      if ((error as { code?: unknown } | undefined)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      if (!finished) this.charge(threadCpuMs() - cpuBefore - (this.jobBegan - began));
    } finally {
      context.work = undefined;
    }
    return finished;
  }

  /** The work goes on with this job. @throws RangeError if that has exceeded the limit so many times */
  begin(job: string, attempts = 1): void {
    this.job = job;
    this.jobBegan = performance.now();
    if (this.usedMs.size > 0 && (this.usedMs.get(job) ?? 0) >= attempts * this.limitMs * EXCEEDED_SHARE)
      throw new RangeError(`it was stopped after ${this.limitMs} ms (handlerTimeout)`);
  }

  private charge(milliseconds: number): void {
    const { usedMs, job } = this;
    usedMs.set(job, (usedMs.get(job) ?? 0) + Math.min(this.limitMs, Math.max(0, milliseconds)));
    if (usedMs.size > MAX_REMEMBERED_JOBS) usedMs.delete(usedMs.keys().next().value!);
  }
}
