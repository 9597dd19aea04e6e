import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { mock } from 'node:test';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { ActionPool } from '../dist/ring/actions/action-pool.js';
import type { Attempt, Outcome } from '../dist/ring/actions/attempt.js';
import { FrameParser, frameOf } from '../dist/workers/actions/frames.js';
import { LATEST_FD, MESSAGES_FD, type FromChild, type ToChild } from '../dist/workers/actions/protocol.js';

/** No process can have a number this large. */
const FIRST_PID = 2 ** 30;
export const PING_MS = 500;

export type Context = { readonly id: string; readonly signal: AbortSignal } & Record<string, unknown>;

class FakeStream extends EventEmitter {
  writableLength = 0;
  isDestroyed = false;
  readonly written: unknown[] = [];
  private readonly frames = new FrameParser();

  write(frame: Buffer): void {
    this.written.push(...this.frames.take(frame));
  }

  unref(): this {
    return this;
  }

  destroy(): void {
    this.isDestroyed = true;
  }
}

/** Stands in for a child process. It does only what a test tells it to do, apart from answering pings. */
export class FakeChild extends EventEmitter {
  /** Undefined until the child has loaded, so that the node does not try to set the priority of a process. */
  pid: number | undefined;
  stdio: (FakeStream | null)[] | undefined = [null, null, null, ...[3, 4, 5].map(() => new FakeStream())];
  answers = false;
  killed: 'alone' | 'with its programs' | undefined;
  private pongs = 0;

  received<K extends ToChild['kind']>(kind: K): (ToChild & { kind: K })[] {
    return (this.stdio![MESSAGES_FD]!.written as (ToChild & { kind: K })[]).filter((m) => m.kind === kind);
  }

  /** The ids of the jobs that this child has been asked to start. */
  get jobs(): string[] {
    return this.received('start').map(({ order }) => order.id);
  }

  say(...messages: FromChild[]): void {
    this.stdio![MESSAGES_FD]!.emit('data', Buffer.concat(messages.map(frameOf)));
  }

  answerPings(): void {
    if (!this.answers || this.pongs === this.received('ping').length) return;
    this.pongs++;
    this.say({ kind: 'pong' });
  }

  /** Stops answering, after reporting the attempts whose callbacks have begun. */
  block(...attempts: number[]): void {
    this.answers = false;
    this.stdio![LATEST_FD]!.emit('data', Buffer.from(Int32Array.from(attempts).buffer));
  }

  unref(): void {}

  kill(): void {
    this.killed = 'alone';
  }
}

/** A real pool, whose child processes are fakes. Call {@link restoreChildren} after each test. */
export class PoolBench {
  readonly time = new ManualTime();
  readonly log = new RecordedLog();
  readonly children: FakeChild[] = [];
  readonly problems = new Map<string, { value: string }>();
  readonly pool: ActionPool;
  readonly timedOut: Attempt[] = [];
  readonly ended: [string, Outcome][] = [];
  readonly ranInThread: string[] = [];
  roomsFreed = 0;
  isShort = true;
  /** The function of the action, for attempts that run in the thread of the node. */
  work: (context: Context) => unknown = () => new Promise(() => undefined);
  spawn = (): FakeChild => new FakeChild();

  constructor({ hasCode = true, ports = {}, inject = {}, objects = (): object => ({}) } = {}) {
    const { time, problems, children } = this;
    mock.method(childProcess, 'spawn', () => children[children.push(this.spawn()) - 1]);
    mock.method(process, 'kill', (group: number) => {
      children.find(({ pid }) => pid === -group)!.killed = 'with its programs';
    });
    syncBuiltinESMExports();
    const run = (context: Context): unknown => (this.ranInThread.push(context.id), this.work(context));
    this.pool = new ActionPool(
      { name: 'queue' } as never,
      { spec: { inject }, actions: new Map([['work', { run }]]) } as never,
      hasCode ? ({ mains: { actions: import.meta.url } } as never) : undefined,
      { Clock: time, Timers: time, Logger: this.log, Database: problems, ...ports } as never,
      {
        host: () => ({ connect: (listener: { opened(link: object): void }) => listener.opened(this.link) }),
      } as never,
      objects,
      {
        begin: ({ id, action: { name, timeout } }) =>
          id === 'cancelled'
            ? undefined
            : { id, name, timeout, number: 1, line: '["work"]', settings: {}, isShort: this.isShort },
        timedOut: (attempt) => void this.timedOut.push(attempt),
        ended: (attempt, outcome) => void this.ended.push([attempt.id, (attempt.outcome = outcome)]),
        roomFreed: () => void this.roomsFreed++,
      },
    );
  }

  /** The connection that an action receives from its node. */
  readonly link = { close: mock.fn() };

  /** The jobs of each child. */
  get jobs(): string[][] {
    return this.children.map(({ jobs }) => jobs);
  }

  submit(id: string, { isIsolated = false, timeout = 2000 } = {}): Attempt {
    const attempt = { id, isIsolated, action: { name: 'work', timeout } } as Attempt;
    this.pool.submit(attempt);
    return attempt;
  }

  /** Lets the newest child finish loading. */
  load(): FakeChild {
    const child = this.children.at(-1)!;
    child.pid = FIRST_PID + this.children.length;
    child.answers = true;
    child.answerPings();
    return child;
  }

  /** Submits the attempts, and returns the new child that runs them. */
  running(...ids: string[]): FakeChild {
    for (const id of ids) this.submit(id);
    return this.load();
  }

  run(ms: number): void {
    for (let left = ms; left > 0; left -= PING_MS) {
      this.time.advance(Math.min(left, PING_MS));
      for (const child of this.children) child.answerPings();
    }
  }
}

export function restoreChildren(): void {
  mock.reset();
  syncBuiltinESMExports();
}
