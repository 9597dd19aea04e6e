import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** The outcome of a job: either the worker process's report, or a description of how the process crashed or hung. */
export type Answer<Report> =
  | { readonly kind: 'report'; readonly report: Report }
  | { readonly kind: 'crash' | 'hang'; readonly how: string };

/** A message that a worker process sends to its {@link Pool}. */
export type WorkerMessage<Report> =
  | { readonly kind: 'ready' }
  /** A heartbeat during a long job. */
  | { readonly kind: 'alive' }
  | { readonly kind: 'report'; readonly report: Report };

export interface PoolOptions<Job, Report> {
  /** The module that each worker process runs. It must send `ready`, and then handle one job after another. */
  readonly program: URL;
  readonly size: number;
  /** The time in milliseconds after which a job counts as hung if its process has sent no heartbeat. */
  readonly patience: number;
  /** Called with the outcome of each job. If it returns another job, the same worker runs that job next. */
  readonly onAnswer: (job: Job, answer: Answer<Report>) => Job | undefined;
}

/**
 * A run leaves much behind at once; and its process has a processor of its own, with none to spare for the collector.
 */
const NODE_OPTIONS = ['--max-semi-space-size=64', '--single-threaded-gc'];
/** The last of what a process wrote that is kept, characters. */
const LAST_WORDS = 4000;

/**
 * Runs jobs in child processes, each of which handles one job at a time. The pool uses processes instead of threads, so
 * that an engine that runs out of memory, aborts or never returns affects only its own job, and the pool can tell which
 * job that was.
 */
export class Pool<Job, Report> {
  private readonly running = new Set<Worker<Job, Report>>();

  constructor(private readonly options: PoolOptions<Job, Report>) {}

  /**
   * Runs jobs until there are none left or `signal` aborts. An abort discards the running jobs without calling
   * `onAnswer`.
   * @throws Error if a worker process ends before it is ready to take a job
   */
  async run(jobs: Iterator<Job>, signal: AbortSignal): Promise<void> {
    const stop = () => this.stop();
    signal.addEventListener('abort', stop, { once: true });
    try {
      await Promise.all(Array.from({ length: this.options.size }, () => this.work(jobs, signal)));
    } finally {
      signal.removeEventListener('abort', stop);
      this.stop();
    }
  }

  private async work(jobs: Iterator<Job>, signal: AbortSignal): Promise<void> {
    let worker: Worker<Job, Report> | undefined;
    let follow: Job | undefined;
    while (!signal.aborted) {
      let job = follow;
      if (job === undefined) {
        const next = jobs.next();
        if (next.done) return;
        job = next.value;
      }
      worker ??= await this.start();
      if (signal.aborted) return;
      const answer = await worker.work(job, this.options.patience);
      if (signal.aborted) return;
      if (answer.kind !== 'report') {
        this.running.delete(worker);
        worker = undefined;
      }
      follow = this.options.onAnswer(job, answer);
    }
  }

  private async start(): Promise<Worker<Job, Report>> {
    const worker = new Worker<Job, Report>(this.options.program);
    this.running.add(worker);
    await worker.ready;
    return worker;
  }

  private stop(): void {
    for (const worker of this.running) worker.kill();
    this.running.clear();
  }
}

class Worker<Job, Report> {
  /** Rejects if the process ends before it could take a job. */
  readonly ready: Promise<void>;
  private readonly child: ChildProcess;
  private said = '';
  private onMessage: (message: WorkerMessage<Report>) => void = () => undefined;
  private onEnd: (how: string) => void = () => undefined;

  constructor(program: URL) {
    this.child = fork(fileURLToPath(program), [], {
      execArgv: [...process.execArgv, ...NODE_OPTIONS],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.child.stderr?.on('data', (bytes: Buffer) => {
      this.said = (this.said + bytes.toString()).slice(-LAST_WORDS);
    });
    this.child.on('message', (message) => this.onMessage(message as WorkerMessage<Report>));
    this.child.on('error', (error) => this.onEnd(error.message));
    this.child.on('close', (code, signal) =>
      this.onEnd(`the process ended with ${signal ?? `code ${code}`}\n${this.said}`.trim()),
    );
    this.ready = new Promise((resolve, reject) => {
      this.onMessage = () => resolve();
      // The pool has killed it after the signal to stop.
      this.onEnd = (how) => (this.child.killed ? resolve() : reject(new Error(how)));
    });
  }

  work(job: Job, patience: number): Promise<Answer<Report>> {
    return new Promise((resolve) => {
      const hang = setTimeout(() => {
        this.kill();
        resolve({ kind: 'hang', how: `no heartbeat for ${patience} ms` });
      }, patience);
      const end = (answer: Answer<Report>) => {
        clearTimeout(hang);
        resolve(answer);
      };
      this.onMessage = (message) => {
        if (message.kind === 'report') end(message);
        else hang.refresh();
      };
      this.onEnd = (how) => end({ kind: 'crash', how });
      this.child.send(job as object, (error) => {
        if (error !== null) end({ kind: 'crash', how: error.message });
      });
    });
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}
