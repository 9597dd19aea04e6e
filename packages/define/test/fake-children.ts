import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { ActionPool } from '../dist/ring/actions/action-pool.js';
import type { Attempt, Outcome } from '../dist/ring/actions/attempt.js';
import { FrameParser, FrameWriter, frameOf } from '../dist/workers/actions/frames.js';
import { MESSAGES_FD, type FromChild, type ToChild } from '../dist/workers/actions/protocol.js';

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
  stdio: (FakeStream | null)[] | undefined = [null, null, null, ...[3, 4].map(() => new FakeStream())];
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
    this.stdio![MESSAGES_FD]!.emit('data', Buffer.concat(messages.map((value) => frameOf(value))));
  }

  answerPings(): void {
    if (!this.answers || this.pongs === this.received('ping').length) return;
    this.pongs++;
    this.say({ kind: 'pong' });
  }

  block(): void {
    this.answers = false;
  }

  /** Reports that an attempt has returned. */
  returns(attempt: number, hasSignal = false): void {
    this.say({ kind: 'ended', attempt, hasSignal });
  }

  /** Exits, as a child does when it has been asked to stop. */
  async exit(): Promise<void> {
    assert.equal(this.received('stop').length, 1);
    this.emit('exit', 0, null);
    await turn();
  }

  unref(): void {}

  kill(): void {
    this.killed = 'alone';
  }
}

function ownerWith(get: (token: symbol) => unknown): object {
  return {
    get,
    child: () => ownerWith(get),
    run: (_: string, work: () => unknown) => work(),
    end: () => undefined,
  };
}

/** A real pool, whose child processes are fakes. Call {@link restoreChildren} after each test. */
export class PoolBench {
  readonly time = new ManualTime();
  readonly log = new RecordedLog();
  readonly children: FakeChild[] = [];
  readonly problems = new Map<string, { value: string }>();
  readonly pool: ActionPool;
  private readonly actions = new Map<string, object>();
  readonly timedOut: [id: string, isDoubtful: boolean][] = [];
  readonly ended: [string, Outcome][] = [];
  readonly ranInThread: string[] = [];
  roomsFreed = 0;
  isShort = true;
  freeMib = 1000;
  /** The function of the action, for attempts that run in the thread of the node. */
  work: (context: Context) => unknown = () => new Promise(() => undefined);
  spawn = (): FakeChild => new FakeChild();

  constructor({
    hasCode = true,
    ports = {},
    inject = {} as Record<string, symbol>,
    objects = (): object => ({}),
  } = {}) {
    // A test may create several benches, and a mock of a mock would outlast the test.
    mock.restoreAll();
    // The tests look at a child's messages without waiting for the end of the tick.
    mock.method(FrameWriter.prototype, 'gather', function (this: FrameWriter<unknown>, value: unknown) {
      this.write(value);
    });
    const { time, problems, children } = this;
    mock.method(childProcess, 'spawn', () => children[children.push(this.spawn()) - 1]);
    mock.method(process, 'kill', (group: number) => {
      children.find(({ pid }) => pid === -group)!.killed = 'with its programs';
    });
    mock.method(os, 'freemem', () => this.freeMib * 2 ** 20);
    syncBuiltinESMExports();
    const Owner = ownerWith((token) =>
      Reflect.get(
        objects(),
        Object.keys(inject).find((key) => inject[key] === token)!,
      ),
    );
    const run = (context: Context): unknown => (this.ranInThread.push(context.id), this.work(context));
    this.pool = new ActionPool(
      { name: 'queue' } as never,
      { spec: { inject }, actions: new Map([['work', { run }]]) } as never,
      hasCode ? ({ mains: { actions: import.meta.url } } as never) : undefined,
      { Clock: time, Timers: time, Logger: this.log, Database: problems, Owner, ...ports } as never,
      {
        host: () => ({ connect: (listener: { opened(link: object): void }) => listener.opened(this.link) }),
      } as never,
      objects,
      {
        hasSlot: () => true,
        begin: ({ id, action: { name, timeout } }) =>
          id === 'cancelled'
            ? undefined
            : { id, name, timeout, number: 1, line: '["work"]', settings: {}, isShort: this.isShort },
        timedOut: ({ id }, isDoubtful) => void this.timedOut.push([id, isDoubtful]),
        ended: (attempt, outcome) => {
          attempt.phase = 'ended';
          this.ended.push([attempt.id, outcome]);
        },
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

  submit(
    id: string,
    { isIsolated = false, isOnlyChance = false, timeout = 2000, action = '' } = {},
  ): Attempt {
    const key = `${action} ${timeout}`;
    if (!this.actions.has(key)) this.actions.set(key, { name: 'work', timeout });
    const attempt = {
      id,
      isIsolated,
      isOnlyChance,
      phase: 'running',
      action: this.actions.get(key),
    } as Attempt;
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
