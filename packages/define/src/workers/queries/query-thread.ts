import { Worker } from 'node:worker_threads';
import { systemTimers } from '../../client/system-host.js';
import { describe } from '../../handlers/invocation.js';
import type { HeldView, Job, Report } from '../../handlers/query-job.js';
import type { Arena } from '../../storage/memory/arena.js';
import { LAUNCHER, type LoadedCode } from '../launch.js';
import { inheritedByThread } from '../node-flags.js';
import { MemoryWatchdog } from './memory-watchdog.js';
import {
  MAX_BATCH_JOBS,
  NOT_BEGUN,
  PROGRESS_BYTES,
  RUNNING,
  type ImportRequest,
  type Order,
  type Results,
  type ThreadData,
  type ThreadNote,
} from './protocol.js';
import { ThreadWatchdog, positionOf, type Position } from './thread-watchdog.js';

/** The thread's entry point. OpenTelemetry's import hook takes it for CommonJS unless its URL ends with an extension. */
const BOOTSTRAP = `import { workerData } from 'node:worker_threads'; await (${LAUNCHER})(workerData); //.mjs`;
const IMPORT_TIMEOUT_MS = 30_000;
/** The time limit of a callback that an engine has left behind, while it delays another engine. */
const CALLBACK_LIMIT_MS = 100;
export const OUT_OF_MEMORY = 'the node was about to run out of memory';

export interface Batch {
  readonly jobs: readonly Job[];
  readonly view: HeldView;
}

/** How the code of an engine has ended a thread. */
export interface Fault {
  /** A `callback` ran while the engine had no request in the thread. */
  readonly during: 'import' | 'batch' | 'callback';
  /** The value of `RUNNING`. */
  readonly job: number;
  /** The cause of the fault; undefined if the time limit was exceeded. */
  readonly reason: string | undefined;
  readonly isComputing: boolean;
  /** Whether other engines had code in the thread. */
  readonly wasShared: boolean;
  /** A thread that is blocked in native code outlives its termination. */
  readonly exited: Promise<unknown>;
}

/** An engine, as its threads see it. */
export interface Tenant {
  readonly id: number;
  readonly code: LoadedCode;
  imported(): void;
  /**
   * Its batch has ended. There are no results if that was not its fault.
   * @param durations the milliseconds of each result. The thread's next batch overwrites them.
   */
  finished(results: Results, durations: ArrayLike<number>): void;
  faulted(fault: Fault): void;
  report(report: Report): void;
}

export interface ThreadOptions {
  readonly code: LoadedCode;
  readonly nice: number;
  readonly processBytes: number;
}

/** The arena of an engine that the thread has, and how many of its chunks. */
interface SentMemory {
  arena: Arena | undefined;
  chunks: number;
}

/** One worker thread. It serves one request at a time, and ends with the first fault of any engine. */
export class QueryThread<T extends Tenant> {
  /** The engines whose import has begun. */
  readonly tenants = new Map<T, SentMemory>();
  /** Without `jobs`, it is an import. */
  request: { readonly tenant: T; readonly jobs?: readonly Job[] } | undefined;
  hasEnded = false;
  private readonly worker: Worker;
  private readonly progress = new Int32Array(new SharedArrayBuffer(PROGRESS_BYTES));
  private readonly durations = new Float64Array(
    new SharedArrayBuffer(MAX_BATCH_JOBS * Float64Array.BYTES_PER_ELEMENT),
  );
  private readonly deadline = systemTimers.timer(() => this.failImport('its import does not end'));
  private readonly watchdog: ThreadWatchdog;

  /**
   * @param settled called when a request or the thread has ended. It must call `notify`, which tells the tenants.
   * @throws Error if the system or the permission model refuses
   */
  constructor(
    { code, nice, processBytes }: ThreadOptions,
    private readonly settled: (notify: () => void, imported?: T) => void,
  ) {
    const { progress } = this;
    this.watchdog = new ThreadWatchdog(
      systemTimers,
      progress,
      new MemoryWatchdog(systemTimers, progress, processBytes, () =>
        this.fail(positionOf(progress), OUT_OF_MEMORY, true),
      ),
      (position) => this.limitOf(position),
      (position, isComputing) => this.fail(position, undefined, isComputing),
    );
    this.worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(BOOTSTRAP)}`), {
      workerData: {
        main: code.mains.queries,
        modules: code.modules,
        progress,
        durations: this.durations,
        nice,
        processBytes,
      } satisfies ThreadData,
      name: 'coterie queries',
      // Rows die young, so a larger nursery would only take memory.
      resourceLimits: { maxYoungGenerationSizeMb: 12 },
      ...inheritedByThread(),
    });
    let reason = 'it has exited';
    this.worker
      .on('message', (note: ThreadNote) => this.hasEnded || this.heard(note))
      .on('error', (error) => (reason = describe(error).message))
      .once('exit', (status) => {
        if (this.hasEnded) return;
        if (status === 0 && this.importing !== undefined) this.failImport('its import does not end');
        else this.fail(positionOf(progress), reason);
      })
      .unref();
  }

  get importing(): T | undefined {
    return this.request?.jobs === undefined ? this.request?.tenant : undefined;
  }

  /** How long the current request has computed or blocked. */
  get busyMs(): number {
    return this.watchdog.busyMs;
  }

  import(tenant: T): void {
    this.tenants.set(tenant, { arena: undefined, chunks: 0 });
    this.request = { tenant };
    this.deadline.start(IMPORT_TIMEOUT_MS);
    this.send({ engine: tenant.id, source: tenant.code.source });
  }

  run(tenant: T, batch: Batch): void {
    this.request = { tenant, jobs: batch.jobs };
    this.send(orderOf(tenant.id, batch, this.tenants.get(tenant)!));
  }

  /** Ends the thread without notifying its tenants. */
  terminate(): Promise<unknown> {
    this.hasEnded = true;
    this.endRequest();
    return this.worker.terminate();
  }

  private send(request: Order | ImportRequest): void {
    Atomics.store(this.progress, RUNNING, NOT_BEGUN);
    this.worker.postMessage(request);
    this.watchdog.start();
  }

  private limitOf({ engine, job }: Position): number {
    const { tenant, jobs } = this.request!;
    if (engine !== tenant.id) return CALLBACK_LIMIT_MS;
    return jobs?.[Math.max(0, job - 1)]!.limitMs ?? Infinity;
  }

  /** Handles a message of the thread. Under `node --watch`, a thread also reports its imports, without a `kind`. */
  private heard(note: ThreadNote): void {
    const tenant = this.request?.tenant;
    if (Array.isArray(note)) {
      this.endRequest();
      this.settled(() => tenant?.finished(note, this.durations));
    } else if (note.kind === 'imported') {
      this.endRequest();
      this.settled(() => tenant?.imported(), tenant);
    } else if (note.kind === 'outdated') this.settled(() => void this.terminate());
    else if (note.kind === 'unusable') this.failImport(note.reason);
    else if (note.kind === 'report') this.tenantOf(note.engine)?.report(note.report);
  }

  private tenantOf(engine: number): T | undefined {
    return [...this.tenants.keys()].find(({ id }) => id === engine);
  }

  /** Fails an import and ends the thread, which would remember the failure of the module. */
  private failImport(reason: string): void {
    this.fail({ engine: this.request!.tenant.id, job: NOT_BEGUN }, reason);
  }

  private fail({ engine, job }: Position, reason: string | undefined, isComputing = false): void {
    const { request } = this;
    const culprit = this.tenantOf(engine) ?? request!.tenant;
    const during = culprit !== request?.tenant ? 'callback' : request.jobs ? 'batch' : 'import';
    const exited = this.terminate();
    this.settled(() => {
      if (during === 'callback' && request?.jobs) request.tenant.finished([], []);
      culprit.faulted({ during, job, reason, isComputing, wasShared: this.tenants.size > 1, exited });
    });
  }

  private endRequest(): void {
    this.request = undefined;
    this.deadline.stop();
    this.watchdog.stop();
  }
}

function orderOf(engine: number, { jobs, view }: Batch, sent: SentMemory): Order {
  const { arena, root, now, unsafeKeys, section } = view;
  const order: Order = { engine, root, now, unsafeKeys, lines: jobs.map(({ line }) => line) };
  if (jobs.some(({ mode }) => mode !== 'plain')) order.modes = jobs.map(({ mode }) => mode);
  if (section !== undefined) order.section = section;
  const first = sent.arena === arena ? sent.chunks : 0;
  if (sent.arena !== arena || first < arena.chunks.length)
    order.memory = { first, chunks: arena.memoryFrom(first) };
  sent.arena = arena;
  sent.chunks = arena.chunks.length;
  return order;
}
