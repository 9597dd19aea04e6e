import type { Timer } from '@coterie/contract';
import type { TimeLimit } from '../../handlers/time-limit/port.js';
import type { HandlerEnvironment } from '../../handlers/invocation.js';
import { timeLimitOf, type Ports } from '../ports.js';
import type { Version } from '../../definition/version.js';
import {
  SLICE_MS,
  UNAVAILABLE,
  queryName,
  type Evaluation,
  type HeldView,
  type Job,
  type Lane,
} from '../../handlers/query-job.js';
import { hasFailed } from '../../handlers/call-tally.js';
import type { CallStatistics } from '../call-statistics.js';
import { FairQueue } from '../../handlers/fair-queue.js';
import { QueryRunner } from '../../handlers/query-runner.js';

/** A run that has used up its slice still serves other users, up to this many. Slow queries would never be shared otherwise. */
const MAX_RESULTS_OF_A_LATE_SLICE = 256;

type Numbered = readonly [job: Job, number: number];
type Result = readonly [Numbered, Evaluation, began: number, ended: number];
type Thrown = Parameters<HandlerEnvironment['threw']>;

/**
 * Runs queries in the ring's thread, in slices and under a time limit, if the host or the query cannot use
 * another thread.
 */
export class RingLane implements Lane {
  /** Each job has a number, by which the time limit recognises it when it runs again. */
  private readonly queue = new FairQueue<Numbered>(() => this.ports.Clock.now());
  private jobs = 0;
  private readonly runner: QueryRunner;
  private readonly timeLimit: TimeLimit;
  private readonly pause: Timer;
  /** Runs while all waiting users are over their rate. */
  private readonly throttle: Timer;
  /** Buffers errors during a slice, which could be terminated halfway through writing to the log. */
  private thrown: Thrown[] | undefined;

  constructor(
    version: Version,
    private readonly environment: HandlerEnvironment,
    private readonly ports: Ports,
    limitMs: number,
    private readonly hold: () => HeldView | undefined,
    private readonly statistics: CallStatistics,
  ) {
    const threw = (...error: Thrown): void => void (this.thrown?.push(error) ?? environment.threw(...error));
    this.runner = new QueryRunner(version, { ...environment, threw });
    this.timeLimit = timeLimitOf(ports, limitMs);
    this.pause = ports.Timers.timer(() => this.slice());
    this.throttle = ports.Timers.timer(() => this.run([]));
  }

  run(jobs: readonly Job[]): void {
    for (const job of jobs) this.queue.add([job, this.jobs++], job.line);
    if (!this.pause.running) this.slice();
  }

  private slice(): void {
    const { queue } = this;
    if (queue.isEmpty) return;
    const { delayMs } = queue;
    if (delayMs > 0) return this.throttle.start(delayMs);
    const view = this.hold();
    if (view === undefined) return queue.takeAll().forEach(([job]) => job.done(UNAVAILABLE));
    const thrown: Thrown[] = (this.thrown = []);
    const results = this.evaluate(view, thrown);
    this.thrown = undefined;
    view.release();
    for (const [numbered, evaluation] of results) queue.remove(numbered, evaluation);
    if (!queue.isEmpty) this.pause.start(1);
    for (const error of thrown) this.environment.threw(...error);
    for (const [[job], evaluation, began, ended] of results) {
      const failed = hasFailed(evaluation);
      if (failed !== undefined) this.statistics.add(queryName(job.line), failed, began, ended);
      job.began?.();
      job.done(evaluation);
    }
  }

  private evaluate(view: HeldView, thrown: Thrown[]): Result[] {
    const { runner, timeLimit } = this;
    const { Clock } = this.ports;
    const results: Result[] = [];
    runner.open(view);
    runner.runtime.limited(() => {
      results.length = thrown.length = 0;
      let now = Clock.now();
      const until = now + SLICE_MS;
      // The guards of the users who share a run get a slice of their own.
      let guardMs = 0;
      for (const numbered of this.queue) {
        const [{ line, mode }, number] = numbered;
        const work = runner.workFor(line, mode);
        if (guardMs >= SLICE_MS) return;
        if (now >= until && (work === 'handler' || results.length >= MAX_RESULTS_OF_A_LATE_SLICE)) return;
        const evaluation = runner.evaluate(line, mode, () => timeLimit.begin(`query ${number}`));
        const began = now;
        results.push([numbered, evaluation, began, (now = Clock.now())]);
        if (work === 'guard') guardMs += now - began;
      }
    }, timeLimit);
    return results;
  }
}
