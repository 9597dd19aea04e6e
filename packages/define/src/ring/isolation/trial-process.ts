import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { getHeapStatistics } from 'node:v8';
import { attempt, type Timer, type Timers } from '@coterie/contract';
import { successor, type Keyspace, type Pair } from '../../storage/keyspace.js';
import { spawnChild } from '../../workers/child.js';
import type { EngineSource } from '../../definition/version.js';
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
}

/** A child process that runs one job at a time in place of this node. It starts when it is needed, and ends when it is idle. */
export class TrialProcess {
  private child: ChildProcess | undefined;
  private trial: Trial | undefined;
  /** Whether the child is waiting for an order. */
  private isWaiting = false;
  private readonly deadline: Timer;

  constructor(
    private readonly source: EngineSource,
    private readonly keyspace: () => Keyspace,
    timers: Timers,
  ) {
    this.deadline = timers.timer(() => this.end('it could not be stopped'));
  }

  get isBusy(): boolean {
    return this.trial !== undefined;
  }

  run(order: TrialOrder, ended: Trial['ended']): void {
    this.trial = { order, ended, started: false };
    if (this.isWaiting) return this.next();
    this.deadline.start(START_TIMEOUT_MS);
    if ((this.child = attempt(() => this.spawn())) === undefined) this.end(undefined);
  }

  stop(): void {
    this.trial = undefined;
    this.end(undefined);
  }

  private spawn(): ChildProcess {
    const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics();
    const heapMib = Math.ceil(Math.min(MAX_HEAP_MIB, (limit - used) / MIB_BYTES + OWN_HEAP_MIB));
    const main = new URL('../../workers/trials/trial-main.js', import.meta.url);
    const child = spawnChild(
      main,
      this.source,
      ['ignore', 'ignore', 'ignore', 'pipe'],
      [`--max-old-space-size=${heapMib}`],
    );
    const gone = (harm: Harm): void => {
      if (this.child === child) this.end(harm);
    };
    child.on('error', () => gone(undefined));
    child
      .on('exit', (code, signal) => gone(code === STOPPED ? undefined : (signal ?? `exit code ${code}`)))
      .unref();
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
    this.deadline.start(2 * this.trial!.order.limitMs);
    this.answer(this.trial!.order);
  }

  private answer(answer: TrialAnswer): void {
    (this.child!.stdio[TRIAL_FD] as Socket).write(`${JSON.stringify(answer)}\n`);
  }

  private end(harm: Harm): void {
    const { child, trial } = this;
    this.child = this.trial = undefined;
    this.isWaiting = false;
    this.deadline.stop();
    child?.kill('SIGKILL');
    trial?.ended(trial.started ? harm : undefined);
  }
}

function readAhead(keyspace: Keyspace, [, from, to, reverse]: TrialRequest & { 0: 'seek' }): Pair[] {
  const pairs: Pair[] = [];
  for (let chars = 0; pairs.length < READ_AHEAD_PAIRS && chars < READ_AHEAD_CHARS;) {
    const pair = keyspace.seek(from, to, reverse);
    if (pair === undefined) break;
    pairs.push(pair);
    chars += pair[0].length + pair[1].length;
    if (reverse) to = pair[0];
    else from = successor(pair[0]);
  }
  return pairs;
}
