import type { Timer, Timers } from '@coterie/contract';
import { codeOrigin, type CodeOrigin } from '@coterie/contract/host';
import { QueryTallies, hasFailed } from '../../handlers/call-tally.js';
import { FairQueue } from '../../handlers/fair-queue.js';
import {
  UNAVAILABLE,
  answered,
  failedQuery,
  queryName,
  type HeldView,
  type Job,
  type Lane,
  type Report,
} from '../../handlers/query-job.js';
import { timeLimitExceeded } from '../../handlers/time-limit/terminable.js';
import { LimitError } from '../../wire/limit-error.js';
import type { LoadedCode } from '../launch.js';
import { LoadRetry } from '../load-retry.js';
import { MAX_BATCH_JOBS, NO_ENGINE, type Results } from './protocol.js';
import type { PoolTenant, QueryPool } from './query-pool.js';
import { OUT_OF_MEMORY, type Batch, type Fault } from './query-thread.js';

// In a shared thread, the heap may have been filled by a different engine than the one that was running when the thread
// ended. A query or an import that has ended a shared thread therefore runs once more in a thread of its own, and fails
// only if it ends that thread too.

const MAX_BATCH_CHARS = 1024 * 1024;
const EXIT_TIMEOUT_MS = 20_000;
const SUSPECT_MS = 10 * 60_000;
/** Collecting the garbage of other engines can use up a time limit of this length. */
const MAX_GC_PAUSE_MS = 1000;
/** V8 keeps the heap of an ended thread for 8 s. Meanwhile each repetition of the query would add to it. */
const MEMORY_BACKOFF_MS = 10_000;
const MAX_STUCK_THREADS = 4;
/**
 * A query's leftover callbacks may end each thread before it takes the next order. After this many such ends,
 * the next job fails.
 */
const MAX_BLAMELESS_ENDS = 3;

let lastId = NO_ENGINE;

export interface LaneOwner {
  readonly code: LoadedCode;
  readonly timers: Timers;
  /** Holds the last safe version. Returns undefined if there is none to read now. */
  hold(): HeldView | undefined;
  report(report: Report): void;
  /** Called when {@link ThreadLane.failure} has changed. After a failure, the jobs are handed back. */
  loadEnded(jobs: readonly Job[]): void;
}

/** The queries of one engine in a pool of threads. It decides what the end of a thread means for them. */
export class ThreadLane implements Lane, PoolTenant {
  readonly id = ++lastId;
  /** Whether any thread has imported the engine so far. */
  hasLoaded = false;
  /** The jobs without a result, including those that are underway. */
  private readonly queue = new FairQueue<Job>(() => performance.now());
  /** A slice of slow queries has only a few, and the others would be copied to the thread in vain. */
  private batchJobs = MAX_BATCH_JOBS;
  private underway: Batch | undefined;
  /** The jobs that have ended a shared thread. Another engine may have filled its heap, so they run again alone. */
  private readonly repeated = new Set<Job>();
  /** The jobs that wait for the exit of the thread that they have ended. */
  private readonly parked = new Set<Job>();
  private importsAlone = false;
  private stuckThreads = 0;
  private blamelessEnds = 0;
  private isStopped = false;
  private preloaded: (() => void) | undefined;
  private origin: CodeOrigin | undefined;
  private readonly suspicion: Timer;
  private readonly backoff: Timer;
  /** Runs while all waiting users are over their rate. */
  private readonly throttle: Timer;
  private readonly retry: LoadRetry;
  private readonly tallies = new QueryTallies((report) => this.report(report));

  constructor(
    private readonly owner: LaneOwner,
    private readonly pool: QueryPool,
  ) {
    this.suspicion = owner.timers.timer(() => undefined);
    this.backoff = owner.timers.timer(() => this.proceed());
    this.throttle = owner.timers.timer(() => this.proceed());
    this.retry = new LoadRetry(owner.timers, () => this.load());
  }

  /** Why no thread can run the code of this node at present. Meanwhile the lane must get no jobs. */
  get failure(): string | undefined {
    return this.retry.failure;
  }

  get code(): LoadedCode {
    return this.owner.code;
  }

  get needsOwnThread(): boolean {
    return this.importsAlone || this.repeated.size > 0;
  }

  get isSuspect(): boolean {
    return this.suspicion.running || this.needsOwnThread;
  }

  run(jobs: readonly Job[]): void {
    this.origin ??= codeOrigin.getStore();
    for (const job of jobs) this.queue.add(job, job.line);
    this.proceed();
  }

  /**
   * Has a thread import the engine, also without a job.
   * @param settled called once, when that has succeeded or failed
   */
  preload(settled?: () => void): void {
    this.origin ??= codeOrigin.getStore();
    this.preloaded = settled;
    this.load();
  }

  /** Returns the jobs that have no result. */
  stop(): Job[] {
    this.isStopped = true;
    for (const timer of [this.retry, this.throttle, this.backoff, this.suspicion]) timer.stop();
    return this.withdraw();
  }

  trust(): void {
    this.suspicion.stop();
  }

  takeBatch(): Batch | undefined {
    this.asOwner(() => {
      const jobs: Job[] = [];
      let chars = 0;
      for (const job of this.queue)
        if (jobs.push(job) === this.batchJobs || (chars += job.line.length) > MAX_BATCH_CHARS) break;
      if (jobs.length === 0) return this.proceed();
      const view = this.owner.hold();
      if (view === undefined) return this.takeAll().forEach((job) => job.done(UNAVAILABLE));
      this.underway = { jobs, view };
      for (const { began } of jobs) began?.();
    });
    return this.underway;
  }

  imported(): void {
    const hadFailed = this.failure !== undefined;
    this.hasLoaded = true;
    this.importsAlone = false;
    this.retry.loaded();
    this.asOwner(() => this.endPreload());
    if (hadFailed) this.asOwner(() => this.owner.loadEnded([]));
  }

  cannotLoad(reason: string): void {
    this.asOwner(() => {
      const jobs = this.withdraw();
      this.importsAlone = true;
      this.retry.failed(reason);
      this.endPreload();
      this.owner.loadEnded(jobs);
    });
  }

  finished(results: Results, durations: ArrayLike<number>): void {
    this.asOwner(() => {
      const jobs = this.endBatch();
      this.batchJobs =
        results.length < jobs.length ? results.length + 1 : Math.min(MAX_BATCH_JOBS, 2 * this.batchJobs);
      const evaluations = results.map((result) => (typeof result === 'string' ? answered(result) : result));
      evaluations.forEach((evaluation, at) => {
        this.queue.remove(jobs[at]!, evaluation);
        this.repeated.delete(jobs[at]!);
        this.tallies.add(queryName(jobs[at]!.line), hasFailed(evaluation), durations[at]!);
      });
      this.blamelessEnds = 0;
      evaluations.forEach((evaluation, at) => jobs[at]!.done(evaluation));
      this.proceed();
    });
  }

  faulted(fault: Fault): void {
    this.asOwner(() => {
      this.suspicion.start(SUSPECT_MS);
      if (fault.reason === OUT_OF_MEMORY) this.backoff.start(MEMORY_BACKOFF_MS);
      this.stuckThreads++;
      void fault.exited.then(() => this.stuckThreads--);
      if (fault.during === 'batch') this.failBatch(fault);
      else if (fault.during === 'import' && !fault.wasShared) this.cannotLoad(fault.reason!);
      else if (fault.during === 'import') this.importsAlone = true;
      this.proceed();
    });
  }

  report(report: Report): void {
    this.asOwner(() => this.owner.report(report));
  }

  /** The pool calls from the context of any engine. An error has to reach this one, and must not stop the pool. */
  private asOwner(work: () => void): void {
    if (this.isStopped) return;
    try {
      if (this.origin === undefined) work();
      else codeOrigin.run(this.origin, work);
    } catch (error) {
      const rethrow = (): never => {
        throw error;
      };
      this.owner.timers.timer(rethrow).start(0);
    }
  }

  private load(): void {
    if (this.underway !== undefined || this.isStopped) return;
    if (this.stuckThreads >= MAX_STUCK_THREADS) this.refuse();
    else this.pool.request(this);
  }

  private endPreload(): void {
    this.preloaded?.();
    this.preloaded = undefined;
  }

  private proceed(): void {
    if (this.underway !== undefined || this.queue.isEmpty || this.backoff.running) return;
    const { delayMs } = this.queue;
    if (delayMs > 0) this.throttle.start(delayMs);
    else this.load();
  }

  /** The queries are not at fault, so their callers retry them, here or on another node. */
  private refuse(): void {
    const error = new Error(
      `${MAX_STUCK_THREADS} threads are stuck in native code, so no query runs until one of them ends`,
    );
    this.pool.cancel(this);
    this.owner.report({ kind: 'threw', where: 'a query', error, answered: false });
    for (const job of this.takeAll()) job.done(UNAVAILABLE);
    if (this.failure !== undefined) this.retry.failed(this.failure);
  }

  /** Fails or repeats the job that was running. The other jobs run again. */
  private failBatch({ job: running, reason, isComputing, wasShared, exited }: Fault): void {
    const job = this.endBatch()[Math.max(0, running - 1)]!;
    if (running <= 0 && ++this.blamelessEnds < MAX_BLAMELESS_ENDS) return;
    const error =
      reason === undefined
        ? timeLimitExceeded(job.limitMs, this.pool.isLong ? 'queryTimeout' : undefined)
        : new LimitError('FATAL', `it has ended its thread: ${reason}`);
    const isInDoubt = wasShared && (reason !== undefined || job.limitMs <= MAX_GC_PAUSE_MS);
    const conclude = (): void => {
      patience.stop();
      if (!this.parked.delete(job)) return;
      if (isInDoubt) {
        this.repeated.add(job);
        return this.run([job]);
      }
      this.tallies.add(queryName(job.line), true, reason === undefined ? job.limitMs : 0);
      job.done(failedQuery(job.line, error, (report) => this.owner.report(report)));
    };
    const patience = this.owner.timers.timer(conclude);
    this.queue.remove(job);
    this.repeated.delete(job);
    this.parked.add(job);
    if (!isComputing) return conclude();
    // A builtin that cannot be interrupted may yet end the process, and only a caller without an answer makes the
    // other nodes give the query a trial.
    patience.start(EXIT_TIMEOUT_MS);
    void exited.then(() => this.asOwner(conclude));
  }

  private withdraw(): Job[] {
    this.pool.remove(this);
    this.endBatch();
    const jobs = [...this.parked, ...this.takeAll()];
    this.parked.clear();
    return jobs;
  }

  private takeAll(): Job[] {
    this.repeated.clear();
    return this.queue.takeAll();
  }

  /** Returns the jobs of the batch, which are still in the queue. */
  private endBatch(): readonly Job[] {
    const { jobs = [], view } = this.underway ?? {};
    this.underway = undefined;
    view?.release();
    return jobs;
  }
}
