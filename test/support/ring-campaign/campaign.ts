import { availableParallelism } from 'node:os';
import type { SocketTransportName } from '@coterie/testkit';
import { exhaustiveNames, exhaustiveScenarios } from './exhaustive.js';
import type { Job, JobReport } from './job.js';
import { Pool, type Answer } from './pool.js';
import type { Range } from './ranges.js';
import { scheduleName } from './schedule-name.js';
import { Results, type Failure } from './results.js';

/** A schedule counts as hanging after this many milliseconds without a heartbeat. */
const TIMEOUT_MS = 900_000;
/** One seed in this many runs twice, to check that both runs give the same trace. */
const REPEAT = 100;
/** The campaign shrinks the schedules of this many failures. */
const SHRINK_AT_MOST = 5;

export interface CampaignOptions {
  /** The first and last seed of the random schedules, from 0 to 2^32 - 1. */
  readonly seeds?: Range | undefined;
  /** The transport that the random schedules use. By default, packets are passed between the nodes without sockets. */
  readonly transport?: SocketTransportName | undefined;
  /** The names of all systematic schedules, in order, as {@link allExhaustive} returns them. */
  readonly exhaustive?: readonly string[] | undefined;
  /** The number of worker processes. The default is one per CPU core. */
  readonly workers?: number | undefined;
  /** The results of an earlier, interrupted campaign, which this campaign resumes. */
  readonly results?: Results | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called after each schedule. */
  readonly onProgress?: () => void;
  /**
   * Called for each failure, after the search for the shortest schedule that reproduces it. `account` describes the
   * violation and shows the end of the trace. It is undefined if the worker process crashed or hung.
   */
  readonly onFailure?: (failure: Failure, account: string | undefined) => void;
}

/**
 * Returns the names of all systematic schedules. If you pass a transport with sockets, the schedules use that
 * transport.
 */
export async function allExhaustive(transport?: SocketTransportName): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const name of exhaustiveNames(exhaustiveScenarios(transport))) names.push(name);
  return names;
}

/**
 * Runs a campaign: a large number of fault schedules, spread over several CPU cores. Schedules that `options.results`
 * already contains are skipped.
 *
 * `options.signal` aborts the campaign. The schedules that are running at that moment are not counted, and run again
 * when the campaign is resumed.
 */
export async function runCampaign(options: CampaignOptions): Promise<Results> {
  const { workers = availableParallelism(), signal = new AbortController().signal } = options;
  const results = options.results ?? new Results();
  const campaign = new Campaign(options, results);
  const before = results.figures.seconds;
  const began = performance.now();
  const elapsed = () => (results.figures.seconds = before + (performance.now() - began) / 1000);
  const pool = new Pool<Job, JobReport | undefined>({
    program: new URL('worker.js', import.meta.url),
    size: workers,
    patience: TIMEOUT_MS,
    onAnswer: (job, answer) => {
      elapsed();
      return campaign.answered(job, answer);
    },
  });
  results.ranOn(workers);
  await pool.run(campaign.jobs(), signal);
  elapsed();
  return results;
}

/** Selects the jobs of a campaign, and records their results. */
class Campaign {
  constructor(
    private readonly options: CampaignOptions,
    private readonly results: Results,
  ) {}

  *jobs(): Generator<Job> {
    const { exhaustive = [], seeds, transport } = this.options;
    for (const [index, name] of exhaustive.entries()) {
      if (!this.results.exhaustive.has(index)) yield { kind: 'named', name, index };
    }
    if (seeds === undefined) return;
    for (let seed = seeds[0]; seed <= seeds[1]; seed++) {
      if (!this.results.seeds.has(seed)) yield { kind: 'seed', seed, twice: seed % REPEAT === 0, transport };
    }
  }

  /** Counts the result of a job; returns the next job for the same process. */
  answered(job: Job, answer: Answer<JobReport | undefined>): Job | undefined {
    const report = answer.kind === 'report' ? answer.report : undefined;
    if (job.kind === 'shrink') {
      this.shrunk(job, report);
      return undefined;
    }
    const name = job.kind === 'seed' ? scheduleName(job.seed, job.transport) : job.name;
    if (job.kind === 'seed') this.results.seeds.add(job.seed);
    else this.results.exhaustive.add(job.index);
    if (answer.kind !== 'report') this.failed({ name, kind: answer.kind, what: answer.how });
    if (report !== undefined) this.results.add(report, job.kind === 'seed' ? 'random' : 'exhaustive');
    this.options.onProgress?.();
    return report && this.judged(name, report);
  }

  /** Reports the first violation of a schedule; returns the search for a shorter one, if that is due. */
  private judged(name: string, { violations: [first], script, account }: JobReport): Job | undefined {
    if (first === undefined) return undefined;
    const { property, message, at } = first;
    const what = `${property} at ${at.toFixed(3)} ms: ${message}`;
    const failure: Failure = { name, kind: 'violation', what };
    if (script === undefined || this.results.failures.length >= SHRINK_AT_MOST) {
      this.failed(failure, account);
      return undefined;
    }
    // Record it now, because the search for a shorter schedule may be interrupted.
    this.results.failures.push({ ...failure, script });
    return { kind: 'shrink', name, script, property, account };
  }

  /** If the process was lost or the violation did not occur again, the schedule stays as it was. */
  private shrunk(job: Job & { kind: 'shrink' }, report: JobReport | undefined): void {
    const { failures } = this.results;
    const at = failures.findIndex(({ name }) => name === job.name);
    const failure = { ...failures[at]!, script: report?.script ?? job.script };
    failures[at] = failure;
    this.options.onFailure?.(failure, report?.account ?? job.account);
  }

  private failed(failure: Failure, account?: string): void {
    this.results.failures.push(failure);
    this.options.onFailure?.(failure, account);
  }
}
