import { Worker } from 'node:worker_threads';
import type { Timer, Timers } from '@coterie/contract';
import { FairQueue } from '../../handlers/fair-queue.js';
import { describe } from '../../handlers/invocation.js';
import { LimitError } from '../../wire/limit-error.js';
import type { Arena } from '../../storage/memory/arena.js';
import { timeLimitExceeded } from '../../handlers/time-limit/terminable.js';
import { LAUNCHER, type LoadedCode } from '../launch.js';
import { LoadRetry } from '../load-retry.js';
import {
  UNAVAILABLE,
  answered,
  failedQuery,
  type Evaluation,
  type HeldView,
  type Job,
  type Lane,
  type Report,
} from '../../handlers/query-job.js';
import { NOT_BEGUN, RUNNING, type Order, type ThreadData, type ThreadNote } from './protocol.js';
import { ThreadWatchdog } from './thread-watchdog.js';

const BOOTSTRAP = `import { workerData } from 'node:worker_threads'; await (${LAUNCHER})(workerData);`;
const MAX_BATCH_JOBS = 256;
const MAX_BATCH_CHARS = 1024 * 1024;
const START_TIMEOUT_MS = 30_000;
const EXIT_TIMEOUT_MS = 20_000;
/**
 * How long the thread of long queries may be idle. That of short queries stays, because its start would delay
 * a read.
 */
const IDLE_MS = 5 * 60_000;
/** Commands and short queries get the CPU first. */
const LONG_NICE = 10;
/** A thread that is blocked in native code outlives its termination. */
const MAX_THREADS = 4;
/**
 * A query's leftover callbacks may end each thread before it takes the next order. After this many such ends,
 * the next job fails.
 */
const MAX_BLAMELESS_ENDS = 3;

export interface ThreadOwner {
  readonly code: LoadedCode;
  readonly timers: Timers;
  /** Holds the last safe version. Returns undefined if there is none to read now. */
  hold(): HeldView | undefined;
  report(report: Report): void;
  /** Called when {@link QueryThread.failure} has changed. After a failure, the jobs are handed back. */
  loadEnded(jobs: readonly Job[]): void;
}

interface Started {
  readonly worker: Worker;
  readonly progress: Int32Array;
  isReady: boolean;
  /** The arena that the thread has, and how many of its chunks. */
  arena: Arena | undefined;
  chunks: number;
}

/**
 * A lane with a thread of its own, which starts with the first query. A query that exceeds its limit ends that thread.
 */
export class QueryThread implements Lane {
  /** The jobs without a result, including those that are underway. */
  private readonly queue = new FairQueue<Job>(() => performance.now());
  /** A slice of slow queries has only a few, and the others would be copied to the thread in vain. */
  private batchJobs = MAX_BATCH_JOBS;
  private thread: Started | undefined;
  private underway: { readonly jobs: readonly Job[]; readonly view: HeldView } | undefined;
  private threads = 0;
  private blamelessEnds = 0;
  private readonly watchdog: ThreadWatchdog;
  /** Times out the start of the thread, and then its idle time. */
  private readonly deadline: Timer;
  /** Runs while all waiting users are over their rate. */
  private readonly throttle: Timer;
  private readonly retry: LoadRetry;

  constructor(
    private readonly owner: ThreadOwner,
    private readonly isLong: boolean,
  ) {
    const errorOf = ({ limitMs }: Job): Error =>
      timeLimitExceeded(limitMs, isLong ? 'queryTimeout' : undefined);
    this.watchdog = new ThreadWatchdog(owner.timers, (running, isComputing) =>
      this.fail(running, errorOf, isComputing ? this.thread!.worker : undefined),
    );
    this.throttle = owner.timers.timer(() => this.proceed());
    this.deadline = owner.timers.timer(() =>
      this.thread!.isReady ? this.terminate() : this.giveUp('its import does not end'),
    );
    this.retry = new LoadRetry(owner.timers, () => this.start());
  }

  /** Why no thread can run the code of this node at present. Meanwhile the lane must get no jobs. */
  get failure(): string | undefined {
    return this.retry.failure;
  }

  run(jobs: readonly Job[]): void {
    for (const job of jobs) this.queue.add(job, job.line);
    this.proceed();
  }

  /** Returns the jobs that have no result. */
  stop(): Job[] {
    this.retry.stop();
    this.throttle.stop();
    this.terminate();
    return this.queue.takeAll();
  }

  private proceed(): void {
    const { thread, queue } = this;
    if (this.underway !== undefined || queue.isEmpty) return;
    if (thread === undefined) return this.start();
    if (!thread.isReady) return;
    const { delayMs } = queue;
    if (delayMs > 0) return this.throttle.start(delayMs);
    const view = this.owner.hold();
    if (view === undefined) return void queue.takeAll().forEach((job) => job.done(UNAVAILABLE));
    const jobs: Job[] = [];
    let chars = 0;
    for (const job of queue)
      if (jobs.push(job) === this.batchJobs || (chars += job.line.length) > MAX_BATCH_CHARS) break;
    this.underway = { jobs, view };
    this.deadline.stop();
    Atomics.store(thread.progress, RUNNING, NOT_BEGUN);
    thread.worker.postMessage(orderOf(jobs, view, thread));
    this.watchdog.start(thread.progress, (running) => jobs[Math.max(0, running - 1)]!.limitMs);
  }

  private start(): void {
    const { source, modules, mains } = this.owner.code;
    if (this.threads >= MAX_THREADS) return this.refuse();
    const progress = new Int32Array(new SharedArrayBuffer(8));
    const workerData: ThreadData = {
      main: mains.queries,
      source,
      modules,
      progress,
      nice: this.isLong ? LONG_NICE : 0,
    };
    let worker: Worker;
    try {
      worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(BOOTSTRAP)}`), {
        workerData,
        name: 'coterie queries',
        // Rows die young, so a larger nursery would only take memory.
        resourceLimits: { maxYoungGenerationSizeMb: 12 },
        // A thread refuses some flags of its process, such as --input-type.
        execArgv: process.execArgv.some((flag) => flag.startsWith('--input-type')) ? [] : undefined,
      });
    } catch (error) {
      return this.giveUp(describe(error).message);
    }
    const thread: Started = (this.thread = { worker, progress, isReady: false, arena: undefined, chunks: 0 });
    let cause = 'it has exited';
    this.threads++;
    worker.on('message', (note: ThreadNote) => this.thread === thread && this.heard(note));
    worker.on('error', (error) => (cause = describe(error).message));
    worker.once('exit', () => {
      this.threads--;
      if (this.thread !== thread) this.proceed();
      else if (!thread.isReady) this.giveUp(cause);
      else this.fail(progress[RUNNING]!, () => new LimitError('FATAL', `it has ended its thread: ${cause}`));
    });
    worker.unref();
    this.deadline.start(START_TIMEOUT_MS);
  }

  /** The queries are not at fault, so their callers retry them, here or on another node. */
  private refuse(): void {
    const error = new Error(
      `${MAX_THREADS} threads are stuck in native code, so no query runs until one of them ends`,
    );
    this.owner.report({ kind: 'threw', where: 'a query', error, answered: false });
    for (const job of this.queue.takeAll()) job.done(UNAVAILABLE);
    if (this.failure !== undefined) this.retry.failed(this.failure);
  }

  private heard(note: ThreadNote): void {
    if (Array.isArray(note)) this.finish(note);
    // Under `node --watch`, a thread also reports its imports.
    else if (!Object.hasOwn(note, 'kind')) return;
    else if (note.kind === 'unusable') return this.giveUp(note.reason);
    else if (note.kind !== 'ready') return this.owner.report(note);
    else this.loaded();
    this.proceed();
    if (this.isLong && this.thread !== undefined && this.underway === undefined) this.deadline.start(IDLE_MS);
  }

  private loaded(): void {
    const hadFailed = this.failure !== undefined;
    this.thread!.isReady = true;
    this.deadline.stop();
    this.retry.loaded();
    if (hadFailed) this.owner.loadEnded([]);
  }

  private finish(results: readonly (string | Evaluation)[]): void {
    const jobs = this.endBatch();
    this.batchJobs =
      results.length < jobs.length ? results.length + 1 : Math.min(MAX_BATCH_JOBS, 2 * this.batchJobs);
    const evaluations = results.map((result) => (typeof result === 'string' ? answered(result) : result));
    evaluations.forEach((evaluation, at) => this.queue.remove(jobs[at]!, evaluation));
    this.blamelessEnds = 0;
    evaluations.forEach((evaluation, at) => jobs[at]!.done(evaluation));
  }

  /**
   * Terminates the thread, and fails the job that it was running. The other jobs run again.
   * @param computing a worker whose exit must precede the answer. A builtin that cannot be interrupted may
   * yet end the process, and only a caller without an answer makes the other nodes give the query a trial.
   */
  private fail(running: number, errorOf: (job: Job) => Error, computing?: Worker): void {
    const isBlamed =
      this.underway !== undefined && (running > 0 || ++this.blamelessEnds >= MAX_BLAMELESS_ENDS);
    const job = isBlamed ? this.underway!.jobs[Math.max(0, running - 1)] : undefined;
    this.terminate();
    if (job !== undefined) {
      this.queue.remove(job);
      const answer = (): void =>
        job.done(failedQuery(job.line, errorOf(job), (report) => this.owner.report(report)));
      if (computing === undefined) answer();
      else this.afterExit(computing, answer);
    }
    this.proceed();
  }

  private afterExit(worker: Worker, then: () => void): void {
    const once = (): void => {
      patience.stop();
      worker.off('exit', once);
      then();
    };
    const patience = this.owner.timers.timer(once);
    patience.start(EXIT_TIMEOUT_MS);
    worker.once('exit', once);
  }

  private giveUp(reason: string): void {
    const jobs = this.stop();
    this.retry.failed(reason);
    this.owner.loadEnded(jobs);
  }

  private terminate(): void {
    void this.thread?.worker.terminate();
    this.thread = undefined;
    this.deadline.stop();
    this.endBatch();
  }

  /** Returns the jobs of the batch, which are still in the queue. */
  private endBatch(): readonly Job[] {
    if (this.underway === undefined) return [];
    const { jobs, view } = this.underway;
    this.underway = undefined;
    this.watchdog.stop();
    view.release();
    return jobs;
  }
}

function orderOf(jobs: readonly Job[], view: HeldView, thread: Started): Order {
  const { arena, root, now, unsafeKeys, section } = view;
  const order: Order = { root, now, unsafeKeys, lines: jobs.map(({ line }) => line) };
  for (const { began } of jobs) began?.();
  if (jobs.some(({ mode }) => mode !== 'plain')) order.modes = jobs.map(({ mode }) => mode);
  if (section !== undefined) order.section = section;
  const first = thread.arena === arena ? thread.chunks : 0;
  if (thread.arena !== arena || first < arena.chunks.length)
    order.memory = { first, chunks: arena.memoryFrom(first) };
  thread.arena = arena;
  thread.chunks = arena.chunks.length;
  return order;
}
