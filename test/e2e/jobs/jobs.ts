import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EngineInspector } from '@coterie/sdk/define';
import { NAME, type Deployment } from '@coterie/test-support/members/deployment';

/** What a job does. The source of {@link jobsEngine} explains each kind. */
export type Kind =
  | 'awaits'
  | 'blocks'
  | 'ignores'
  | 'cleansUp'
  | 'throws'
  | 'crashes'
  | 'hangs'
  | 'fillsHeap'
  | 'neverSettles'
  | 'derives'
  | 'locks'
  | 'queues'
  | 'forgets'
  | 'forgetsWrongCall'
  | 'stores'
  | 'logs'
  | 'blocksAndStores'
  | 'launches'
  | 'describes';

export interface Job {
  readonly name: string;
  readonly kind: Kind;
  readonly ms?: number;
  /** Default: `work`. */
  readonly action?: 'work' | 'other';
}

export interface JobEvent {
  readonly what: 'start' | 'complete' | 'cleanUp' | 'end';
  readonly job: string;
  readonly attempt: number;
  readonly pid: number;
  /** The process of the node. */
  readonly parent: number;
  readonly at: number;
  /** What the job's function has returned. */
  readonly result?: unknown;
}

export interface JobOptions {
  readonly timeout?: number;
  readonly concurrency?: number;
  readonly maxAttempts?: number;
  readonly onGiveUp?: 'lost';
  /** The options of the second action, `other`. */
  readonly other?: object;
  /** The memory that the engine's module occupies, as the imports of a real program do. */
  readonly importMib?: number;
}

/**
 * Returns an engine whose action `work` runs jobs, and appends their events to a journal that all nodes share.
 * @param cron a job that also runs every second, as the action `tick`, and writes to this journal
 */
export function jobsEngine(
  { maxAttempts, other = {}, importMib = 0, ...options }: JobOptions = {},
  cron?: Job & { readonly journal: string },
): string {
  return `
import { executionAsyncId } from 'node:async_hooks';
import { spawn } from 'node:child_process';
import { getDefaultResultOrder } from 'node:dns';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import { Locks, Logger } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
globalThis.imports = Buffer.alloc(${importMib} * 2 ** 20, 1);
// An orphan gets another parent.
const parent = process.ppid;
// A kind returns false if it has not done the job's work.
const unlessAborted = (ms, signal) => sleep(ms, true, { signal }).catch(() => false);
const KINDS = {
  awaits: (ms, { signal }) => sleep(ms, undefined, { signal }),
  // Waiting blocks the event loop as computing does, and leaves the CPU to the other tests.
  blocks: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  ignores: (ms) => sleep(ms),
  cleansUp: (ms, { signal }, { note }) => sleep(ms, undefined, { signal }).finally(() => sleep(500).then(() => note('cleanUp'))),
  throws() { throw new AggregateError([new Error('first cause'), { status: 503 }]); },
  crashes: (ms) => sleep(ms).then(() => process.kill(process.pid, 'SIGKILL')),
  hangs: (ms) => sleep(ms).then(() => KINDS.blocks(Infinity)),
  fillsHeap: (ms) => sleep(ms).then(() => { for (const all = []; ; ) all.push(new Array(1e6).fill(1.5)); }),
  neverSettles: (ms, { signal }) => new Promise(() => undefined),
  derives: (ms, { signal }) => unlessAborted(ms, AbortSignal.any([signal, new AbortController().signal])),
  locks: (ms, { locks }, { name }) => locks.request(name, ({ signal }) => unlessAborted(ms, signal)),
  // It waits for a lock that it holds itself.
  queues: (ms, { locks }, { name }) => locks.request(name, () => locks.request(name, () => true)),
  // The call that nobody awaits schedules the job that does the work.
  forgets: (ms, { call }, { name, journal }) => (call('add', journal, [{ name, kind: 'ignores', ms }]), false),
  forgetsWrongCall: (ms, { call }) => (call('no such command'), false),
  stores: (ms, { call }, { name }) => sleep(ms).then(() => call('store', name)),
  logs: (ms, { call, log }, { name }) => sleep(ms).then(() => (log.warn('late ' + name), call('store', name))),
  // After a first command, it computes in the phase of the event loop in which the process reads its messages.
  blocksAndStores: (ms, { call }, { name, note, journal }) => call('add', journal, []).then(() => (note('cleanUp'), KINDS.blocks(ms), call('store', name))),
  // Like Puppeteer, it starts a program outside its process group, and ends that program at its own exit.
  launches() {
    const child = spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
    process.on('exit', () => child.kill());
    return child.pid;
  },
  async describes() {
    await null;
    const { execArgv, env: { NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID, OF_PROGRAM } } = process;
    const env = { NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID, OF_PROGRAM };
    return { execArgv, env, tls: tls.DEFAULT_MIN_VERSION, dns: getDefaultResultOrder(), tracksPromises: executionAsyncId() !== 0 };
  },
};
async function work(context, journal, { name = context.id, kind, ms = 0 }) {
  const note = (what, result) => appendFileSync(journal,
    JSON.stringify({ what, job: name, attempt: context.attempt, pid: process.pid, parent, at: Date.now(), result }) + '\\n');
  note('start');
  try {
    // Real jobs fetch their input first, so several have begun before one of them blocks.
    await sleep(20);
    const result = await KINDS[kind](ms, context, { name, journal, note });
    if (result !== false) note('complete', result);
  } finally {
    note('end');
  }
}
const cron = ${JSON.stringify(cron)};
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  inject: { locks: Locks, log: Logger },
  tables: { rows: table() },
  internal: {
    store: ({ rows }, text) => void rows.set(rows.size, text),
    lost: ({ rows }, error, journal, { name }) => void rows.set(rows.size, name + ': ' + error),
  },
  actions: { work, other: work, tick: (context) => work(context, cron.journal, { kind: cron.kind, ms: cron.ms }) },
  actionOptions: ${JSON.stringify({ work: options, tick: options, other })},
  maxAttempts: ${JSON.stringify({ work: maxAttempts })},
  cron: cron && { tick: '* * * * * *' },
  commands: {
    add: ({ after }, journal, jobs) => jobs.map((job) => after(0, job.action ?? 'work', journal, job)),
    abort: ({ cancel }, timer) => cancel(timer, { abort: true }),
  },
  queries: { stored: ({ rows }) => [...rows.values()] },
});`;
}

export function many(count: number, kind: Kind, ms: number, action?: Job['action']): Job[] {
  return Array.from({ length: count }, (_, at) => ({
    name: `${kind} ${at}`,
    kind,
    ms,
    ...(action && { action }),
  }));
}

export function eventsIn(journal: string): JobEvent[] {
  const lines = existsSync(journal) ? readFileSync(journal, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line) as JobEvent);
}

/** The jobs of one deployment, and what they have done. */
export class Jobs {
  readonly journal: string;

  constructor(private readonly deployment: Deployment) {
    this.journal = join(deployment.folder, 'journal');
  }

  /** Returns the numbers of the new jobs. */
  async add(jobs: readonly Job[]): Promise<number[]> {
    const { deployment } = this;
    return (await deployment.client(deployment.running[0]!).call('add', this.journal, jobs)) as number[];
  }

  /** Returns what the jobs and `onGiveUp` have stored in the engine. */
  async stored(): Promise<string[]> {
    const client = this.deployment.client(this.deployment.running[0]!);
    return (await client.withOptions({ linearizable: true }).call('stored')) as string[];
  }

  events(what: JobEvent['what'], job?: string): JobEvent[] {
    return eventsIn(this.journal).filter((event) => event.what === what && (job ?? event.job) === event.job);
  }

  /** Waits until each of the jobs has had an event of this kind. */
  async until(what: JobEvent['what'], jobs: readonly Job[]): Promise<void> {
    const missing = (): string[] => {
      const seen = new Set(this.events(what).map(({ job }) => job));
      return jobs.map(({ name }) => name).filter((name) => !seen.has(name));
    };
    await this.deployment.until(
      () => missing().length === 0,
      () => `"${what}" of ${missing().join(', ')}`,
    );
  }

  /** Waits until no job is running or will be retried. Returns the attempts and errors of those that were given up. */
  async settled(
    node = this.deployment.running[0]!,
  ): Promise<Map<string, { attempts: number; error: string }>> {
    const { deployment } = this;
    const runDir = deployment.runDir(node);
    await using inspector = await EngineInspector.connect({ name: NAME }, { runDir });
    const pending = async (): Promise<unknown[]> =>
      (await inspector.timers({ limit: 1000 })).items.filter(({ state }) => state !== 'givenUp');
    await deployment.until(async () => (await pending()).length === 0, 'the end of all jobs');
    const { items } = await inspector.failingActions({ limit: 1000 });
    return new Map(items.map(({ args, attempts, error }) => [(args[1] as Job).name, { attempts, error }]));
  }
}
