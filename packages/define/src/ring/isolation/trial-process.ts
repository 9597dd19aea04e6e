import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { getHeapStatistics } from 'node:v8';
import { attempt, type Timer, type Timers } from '@coterie/contract';
import { seekingCursor, type Keyspace, type Pair } from '../../storage/keyspace.js';
import { killGroup, spawnChild } from '../../workers/child.js';
import type { LoadedCode } from '../../workers/launch.js';
import {
  STOPPED,
  TRIAL_FD,
  type TrialAnswer,
  type TrialOrder,
  type TrialRequest,
} from '../../workers/trials/protocol.js';

const MIB_BYTES = 1024 * 1024;
/** No handler needs more within its time limit. What a fresh process needs comes on top of the node's free heap. */
const MAX_HEAP_MIB = 512;
const OWN_HEAP_MIB = 32;
const START_TIMEOUT_MS = 10_000;
const IDLE_MS = 5000;
/** The signals with which a process ends itself. Any other may come from an operator, a supervisor or the kernel. */
const CRASHES: readonly string[] = ['SIGABRT', 'SIGTRAP', 'SIGILL', 'SIGSEGV', 'SIGBUS', 'SIGFPE'];
/** An end that may have another cause is blamed on the job when it has come so often in a row. */
const MAX_DOUBTFUL_ENDS = 3;
const REPEAT_DELAY_MS = 500;
const READ_AHEAD_PAIRS = 256;
const READ_AHEAD_CHARS = 64 * 1024;

/**
 * How the job has killed or blocked the process. Undefined if it has not, or if the process cannot run the
 * engine's code.
 */
export type Harm = string | undefined;

interface Trial {
  readonly order: TrialOrder;
  readonly ended: (harm: Harm) => void;
  /** Whether the child has taken the order. */
  started: boolean;
  /** The CPU time of the child at that moment. */
  cpuMs: number;
  doubtfulEnds: number;
}

/**
 * A child process that runs one job at a time in place of this node. It starts when it is needed, and ends when it is
 * idle.
 */
export class TrialProcess {
  private child: ChildProcess | undefined;
  private trial: Trial | undefined;
  /** Whether the child is waiting for an order. */
  private isWaiting = false;
  private readonly deadline: Timer;
  private readonly repeat: Timer;

  constructor(
    private readonly code: LoadedCode,
    private readonly keyspace: () => Keyspace,
    timers: Timers,
  ) {
    this.deadline = timers.timer(() => this.timedOut());
    this.repeat = timers.timer(() => this.start());
  }

  get isBusy(): boolean {
    return this.trial !== undefined;
  }

  run(order: TrialOrder, ended: Trial['ended']): void {
    this.trial = { order, ended, started: false, cpuMs: 0, doubtfulEnds: 0 };
    if (this.isWaiting) this.next();
    else this.start();
  }

  stop(): void {
    this.trial = undefined;
    this.repeat.stop();
    this.end(undefined);
  }

  private start(): void {
    this.deadline.start(START_TIMEOUT_MS);
    this.child = attempt(() => this.spawn());
    if (this.child === undefined) this.end(undefined);
  }

  private spawn(): ChildProcess {
    const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics();
    const heapMib = Math.ceil(Math.min(MAX_HEAP_MIB, (limit - used) / MIB_BYTES + OWN_HEAP_MIB));
    const child = spawnChild(
      'trials',
      this.code,
      ['ignore', 'ignore', 'pipe'],
      [`--max-old-space-size=${heapMib}`],
    );
    child.on('error', () => this.child === child && this.end(undefined));
    child.on('exit', (code, signal) => this.child === child && this.exited(code, signal));
    const socket = (child.stdio[TRIAL_FD] as Socket).unref();
    // The exit status says more than the socket's error.
    createInterface(socket)
      .on(
        'line',
        (line) => this.child === child && attempt(() => this.serve(JSON.parse(line) as TrialRequest)),
      )
      .on('error', () => undefined);
    return child;
  }

  private serve(request: TrialRequest): void {
    if (request[0] === 'get') return this.answer(this.keyspace().get(request[1]) ?? null);
    if (request[0] === 'count') return this.answer(this.keyspace().count(request[1], request[2]));
    if (request[0] === 'seek') return this.answer(readAhead(this.keyspace(), request));
    const { trial } = this;
    this.isWaiting = true;
    if (trial?.started === false) return this.next();
    this.trial = undefined;
    this.deadline.start(IDLE_MS);
    trial?.ended(undefined);
  }

  private next(): void {
    this.isWaiting = false;
    this.trial!.started = true;
    this.trial!.cpuMs = cpuMsOf(this.child!);
    this.deadline.start(2 * this.trial!.order.limitMs);
    this.answer(this.trial!.order);
  }

  private answer(answer: TrialAnswer): void {
    (this.child!.stdio[TRIAL_FD] as Socket).write(`${JSON.stringify(answer)}\n`);
  }

  private exited(code: number | null, signal: string | null): void {
    if (signal === null) this.end(code === STOPPED ? undefined : `exit code ${code}`);
    else if (CRASHES.includes(signal)) this.end(signal);
    else this.endInDoubt(signal);
  }

  /** A child that has not computed may have been paused or starved, or have waited for this node. */
  private timedOut(): void {
    const { child, trial } = this;
    const harm = 'it could not be stopped';
    if (trial?.started !== true || cpuMsOf(child!) - trial.cpuMs >= trial.order.limitMs / 2) this.end(harm);
    else this.endInDoubt(harm);
  }

  private endInDoubt(harm: string): void {
    const { trial } = this;
    if (trial === undefined || ++trial.doubtfulEnds === MAX_DOUBTFUL_ENDS) return this.end(harm);
    this.kill();
    trial.started = false;
    this.repeat.start(REPEAT_DELAY_MS);
  }

  private end(harm: Harm): void {
    const { trial } = this;
    this.trial = undefined;
    this.kill();
    trial?.ended(trial.started ? harm : undefined);
  }

  private kill(): void {
    if (this.child !== undefined) killGroup(this.child);
    this.child = undefined;
    this.isWaiting = false;
    this.deadline.stop();
  }
}

/** Returns 0 if the system does not say. */
function cpuMsOf({ pid }: ChildProcess): number {
  return attempt(() => Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'latin1')) / 1e6) ?? 0;
}

function readAhead(keyspace: Keyspace, [, from, to, reverse]: TrialRequest & { 0: 'seek' }): Pair[] {
  const pairs: Pair[] = [];
  const cursor = seekingCursor(keyspace, from, to, reverse);
  for (let chars = 0; pairs.length < READ_AHEAD_PAIRS && chars < READ_AHEAD_CHARS;) {
    const pair = cursor.next();
    if (pair === undefined) break;
    pairs.push(pair);
    chars += pair[0].length + pair[1].length;
  }
  return pairs;
}
