import type { Violation, SocketTransportName } from '@coterie/testkit';
import { describeRun } from './describe.js';
import { runNamed } from './exhaustive.js';
import type { Run } from './run.js';
import { runSchedule } from './schedule.js';
import type { Script } from './script.js';
import { shrink } from './shrink.js';

/** A job for a process of a campaign. */
export type Job =
  /** Runs a random schedule; `twice` checks that both runs are the same. */
  | {
      readonly kind: 'seed';
      readonly seed: number;
      readonly twice: boolean;
      readonly transport?: SocketTransportName | undefined;
    }
  /** Runs a systematic schedule; `index` is its place among all of them. */
  | { readonly kind: 'named'; readonly name: string; readonly index: number }
  /** Looks for the shortest schedule with the same violation. */
  | {
      readonly kind: 'shrink';
      readonly name: string;
      readonly script: Script;
      readonly property: string;
      /** The description of the original schedule's failure. */
      readonly account: string | undefined;
    };

/** The result that a worker process reports for one job. */
export interface JobReport {
  readonly violations: readonly Violation[];
  readonly events: number;
  readonly packets: number;
  /** The duration of the run, in milliseconds of virtual time. */
  readonly duration: number;
  /** The combinations of ring state and event that occurred, in the format of `Coverage.met`. */
  readonly met: Uint8Array;
  /**
   * A human-readable description of the failure, including the end of the trace. It is set only if there are
   * violations.
   */
  readonly account?: string;
  /**
   * The schedule that failed, or the shortest failing schedule that was found. It is set only for random schedules with
   * violations.
   */
  readonly script?: Script;
}

/** @param onAlive called from time to time during a long job */
export async function doJob(job: Job, onAlive: () => void): Promise<JobReport | undefined> {
  switch (job.kind) {
    case 'seed': {
      const outcome = await runSchedule(job.seed, job.transport);
      if (job.twice) {
        onAlive();
        const again = await runSchedule(job.seed, job.transport);
        if (again.trace.hash() !== outcome.trace.hash())
          outcome.trace.violate('determinism', `seed ${job.seed} gave two different runs`);
      }
      const bad = outcome.violations.length > 0;
      return { ...report(outcome), ...(bad ? { script: outcome.script } : {}) };
    }
    case 'named':
      return report(await runNamed(job.name));
    case 'shrink': {
      const shrunk = await shrink(job.script, { property: job.property, onTry: onAlive });
      return shrunk && { ...report(shrunk.run), script: shrunk.script };
    }
  }
}

function report(run: Run): JobReport {
  const { violations, trace, packets, duration, coverage } = run;
  const account = violations.length > 0 ? { account: describeRun(run) } : {};
  return { violations, events: trace.events.length, packets, duration, met: coverage.met, ...account };
}
