import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EngineInspector } from '@coterie/sdk/define';
import { NAME, type Deployment } from '@coterie/test-support/members/deployment';

/** What a job does. A job that `ignores` its signal waits like one that `awaits`, but does not pass the signal on. */
export type Kind =
  | 'awaits'
  | 'blocks'
  | 'ignores'
  | 'cleansUp'
  | 'throws'
  | 'crashes'
  | 'hangs'
  | 'fillsHeap';

export interface Job {
  readonly name: string;
  readonly kind: Kind;
  readonly ms?: number;
}

export interface JobEvent {
  readonly what: 'start' | 'complete' | 'cleanUp' | 'end';
  readonly job: string;
  readonly attempt: number;
  readonly pid: number;
  /** The process of the node. */
  readonly parent: number;
  readonly at: number;
}

export interface JobOptions {
  readonly timeout?: number;
  readonly concurrency?: number;
  readonly maxAttempts?: number;
}

/**
 * Returns an engine whose action `work` runs jobs, and appends their events to a journal that all nodes share.
 * @param cron a job that also runs every second, as the action `tick`, and writes to this journal
 */
export function jobsEngine(
  { maxAttempts, ...options }: JobOptions = {},
  cron?: Job & { readonly journal: string },
): string {
  return `
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineEngine } from '@coterie/sdk/define';
// An orphan gets another parent.
const parent = process.ppid;
const KINDS = {
  awaits: (ms, signal) => sleep(ms, undefined, { signal }),
  // Waiting blocks the event loop as computing does, and leaves the CPU to the other tests.
  blocks: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  ignores: (ms) => sleep(ms),
  cleansUp: (ms, signal, note) => sleep(ms, undefined, { signal }).finally(() => sleep(500).then(() => note('cleanUp'))),
  throws() { throw new AggregateError([new Error('first cause'), { status: 503 }]); },
  crashes: (ms) => sleep(ms).then(() => process.kill(process.pid, 'SIGKILL')),
  hangs: (ms) => sleep(ms).then(() => KINDS.blocks(Infinity)),
  fillsHeap: (ms) => sleep(ms).then(() => { for (const all = []; ; ) all.push(new Array(1e6).fill(1.5)); }),
};
async function work({ attempt, signal, id }, journal, { name = id, kind, ms = 0 }) {
  const note = (what) => appendFileSync(journal,
    JSON.stringify({ what, job: name, attempt, pid: process.pid, parent, at: Date.now() }) + '\\n');
  note('start');
  try {
    // Real jobs fetch their input first, so several have begun before one of them blocks.
    await sleep(20);
    await KINDS[kind](ms, signal, note);
    note('complete');
  } finally {
    note('end');
  }
}
const cron = ${JSON.stringify(cron)};
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: {},
  actions: { work, tick: (context) => work(context, cron.journal, { kind: cron.kind, ms: cron.ms }) },
  actionOptions: ${JSON.stringify({ work: options, tick: options })},
  maxAttempts: ${JSON.stringify({ work: maxAttempts })},
  cron: cron && { tick: '* * * * * *' },
  commands: {
    add: ({ after }, journal, jobs) => jobs.map((job) => after(0, 'work', journal, job)),
    abort: ({ cancel }, timer) => cancel(timer, { abort: true }),
  },
});`;
}

export function many(count: number, kind: Kind, ms: number): Job[] {
  return Array.from({ length: count }, (_, at) => ({ name: `${kind} ${at}`, kind, ms }));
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
  async settled(): Promise<Map<string, { attempts: number; error: string }>> {
    const { deployment } = this;
    const runDir = deployment.runDir(deployment.running[0]!);
    await using inspector = await EngineInspector.connect({ name: NAME }, { runDir });
    const pending = async (): Promise<unknown[]> =>
      (await inspector.timers({ limit: 1000 })).items.filter(({ due }) => !Number.isNaN(due.getTime()));
    await deployment.until(async () => (await pending()).length === 0, 'the end of all jobs');
    const { items } = await inspector.failingActions({ limit: 1000 });
    return new Map(items.map(({ args, attempts, error }) => [(args[1] as Job).name, { attempts, error }]));
  }
}
