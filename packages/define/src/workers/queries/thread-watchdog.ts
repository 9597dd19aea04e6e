import type { Timer, Timers } from '@coterie/contract';
import { EXCEEDED_SHARE, MAX_BLOCKED_FACTOR } from '../../handlers/time-limit/time-limit.js';
import type { MemoryWatchdog } from './memory-watchdog.js';
import { ENGINE, FINISHED, NO_ENGINE, RUNNING, THREAD_ID } from './protocol.js';
import { stateOf, usageOf, type Usage } from './thread-statistics.js';

export const TICK_MS = 25;

/** The values of `ENGINE` and `RUNNING`. */
export interface Position {
  readonly engine: number;
  readonly job: number;
}

export function positionOf(progress: Int32Array): Position {
  // The thread writes them in the opposite order.
  return { job: Atomics.load(progress, RUNNING), engine: Atomics.load(progress, ENGINE) };
}

/**
 * The time limit of another thread, which costs a quick query nothing but a timer. It counts CPU time, and its own
 * ticks in place of real time: so a paused or starved process fails no query.
 */
export class ThreadWatchdog {
  /** How long the thread has computed or blocked since {@link start}. */
  busyMs = 0;
  private cpuMs: number | undefined;
  private readonly timer: Timer;
  private seen: (Position & { readonly since: Usage; ticks: number }) | undefined;

  /** @param memory runs from the first tick that finds a query */
  constructor(
    timers: Timers,
    private readonly progress: Int32Array,
    private readonly memory: MemoryWatchdog,
    private readonly limitOf: (position: Position) => number,
    private readonly exceeded: (position: Position, isComputing: boolean) => void,
  ) {
    this.timer = timers.timer(() => this.tick());
  }

  start(): void {
    this.timer.start(TICK_MS);
  }

  stop(): void {
    this.seen = this.cpuMs = undefined;
    this.busyMs = 0;
    this.timer.stop();
    this.memory.stop();
  }

  private tick(): void {
    const { progress } = this;
    const position = positionOf(progress);
    if (position.job === FINISHED) return;
    this.timer.start(TICK_MS);
    if (position.engine === NO_ENGINE) return;
    if (position.job > 0) this.memory.start();
    const usage = usageOf(progress[THREAD_ID]!);
    // The statistics lack a wait for a core that is still going on.
    const isBlocked = usage[0] === 0 || !stateOf(progress[THREAD_ID]!).isRunnable;
    this.busyMs += isBlocked ? TICK_MS : usage[0] - (this.cpuMs ?? usage[0]);
    this.cpuMs = usage[0];
    // This thread may have been paused between the readings, and then `usage` includes later work.
    if (!isSame(positionOf(progress), position)) return;
    if (this.seen === undefined || !isSame(this.seen, position))
      this.seen = { ...position, since: usage, ticks: 0 };
    const { since } = this.seen;
    const limitMs = this.limitOf(position);
    const blockedMs = TICK_MS * this.seen.ticks++ - (usage[1] - since[1]);
    const isComputing = usage[0] - since[0] >= limitMs * EXCEEDED_SHARE;
    if (isComputing || (isBlocked && blockedMs >= limitMs * MAX_BLOCKED_FACTOR))
      this.exceeded(position, isComputing);
  }
}

function isSame(a: Position, b: Position): boolean {
  return a.engine === b.engine && a.job === b.job;
}
