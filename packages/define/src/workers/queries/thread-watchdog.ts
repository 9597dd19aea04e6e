import { readFileSync } from 'node:fs';
import { attempt, type Timer, type Timers } from '@coterie/contract';
import { EXCEEDED_SHARE, MAX_BLOCKED_FACTOR } from '../../handlers/time-limit/time-limit.js';
import { FINISHED, RUNNING, THREAD_ID } from './protocol.js';

const TICK_MS = 25;

/** From the scheduler's statistics: how long a thread has run, and how long it has waited for a core. */
type Usage = readonly [cpuMs: number, starvedMs: number];

/**
 * The time limit of another thread, which costs a quick query nothing but a timer. It counts CPU time, and its own
 * ticks in place of real time: so a paused or starved process fails no query.
 */
export class ThreadWatchdog {
  private readonly timer: Timer;
  private progress!: Int32Array;
  private limitOf!: (job: number) => number;
  private seen: { readonly job: number; readonly since: Usage; ticks: number } | undefined;

  /** @param exceeded gets the value of `RUNNING` */
  constructor(
    timers: Timers,
    private readonly exceeded: (job: number, isComputing: boolean) => void,
  ) {
    this.timer = timers.timer(() => this.tick());
  }

  start(progress: Int32Array, limitOf: (job: number) => number): void {
    this.progress = progress;
    this.limitOf = limitOf;
    this.seen = undefined;
    this.timer.start(TICK_MS);
  }

  stop(): void {
    this.timer.stop();
  }

  private tick(): void {
    const job = Atomics.load(this.progress, RUNNING);
    if (job === FINISHED) return;
    const usage = usageOf(this.progress[THREAD_ID]!);
    // This thread may have been paused between the two readings, and then `usage` includes later work.
    if (Atomics.load(this.progress, RUNNING) !== job) return this.timer.start(TICK_MS);
    if (this.seen?.job !== job) this.seen = { job, since: usage, ticks: 0 };
    const { since } = this.seen;
    const limitMs = this.limitOf(job);
    const blockedMs = TICK_MS * this.seen.ticks++ - (usage[1] - since[1]);
    const isComputing = usage[0] - since[0] >= limitMs * EXCEEDED_SHARE;
    if (isComputing || blockedMs >= limitMs * MAX_BLOCKED_FACTOR) this.exceeded(job, isComputing);
    else this.timer.start(TICK_MS);
  }
}

function usageOf(thread: number): Usage {
  const [cpu = 0, starved = 0] =
    attempt(() => readFileSync(`/proc/self/task/${thread}/schedstat`, 'latin1').split(' ').map(Number)) ?? [];
  return [cpu / 1e6, starved / 1e6];
}
