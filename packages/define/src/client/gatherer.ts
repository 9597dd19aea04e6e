import type { Clock, Timer, Timers } from '@coterie/contract';
import type { Calls } from './calls.js';

/** Fewer callers gain little, and the commands of more callers fill a record without waiting for each other. */
const MIN_CALLERS = 8;
const MAX_CALLERS = 128;
/** A round ends with the first answer after a new command. A window of this many rounds decides about the next one. */
const WINDOW_ROUNDS = 32;
/** The signs of a loop: all callers were waiting at the end of this many rounds, and for this share of the time. */
const MIN_FULL_ROUNDS = 28;
const MIN_FULL_SHARE = 1 / 3;
/** If an average round answers this share of the callers, they are in one batch already. */
const TOGETHER_SHARE = 0.9;
/** If a caller needs longer for each command, then the disks or the network limit it, and batches should overlap. */
const MAX_CYCLE_MS = 50;
const MAX_HOLD_MS = 25;
/** A command with a shorter timeout is never held. */
const MIN_TIMEOUT_MS = 1000;
const MAX_PAUSE_WINDOWS = 64;
/** After this many windows, one passes without holding, because the load may have changed since the last comparison. */
const WINDOWS_PER_COMPARISON = 16;

/** What was observed in a window. A round is full if it ends while all callers are waiting. */
interface Window {
  readonly began: number;
  rounds: number;
  answers: number;
  fullRounds: number;
  fullMs: number;
}

/**
 * Group commit for callers in a loop, such as a pool of workers or connections, each of which waits for its answer and
 * then calls again. Left alone, they split into groups that take turns, and every node pays much for each batch and
 * little for each command in it. So the gatherer holds new commands until the other callers have returned.
 *
 * Holding would only delay commands that arrive independently. The gatherer therefore begins by observing: in a loop,
 * the number of pending commands keeps returning to the same maximum, and stays there until the next answer. It then
 * holds commands only for as long as the callers are at least as fast as they were without it.
 */
export class Gatherer {
  private readonly timer: Timer;
  /** The highest number of pending commands in this window, or 0 while there are too few to observe. */
  private callers = 0;
  private window = windowFrom(0);
  private addedAt = 0;
  private answeredAt = 0;
  private isRoundOpen = false;
  /** Whether the last round was full, and no urgent command has arrived since. */
  private mayHold = false;
  private heldUntil: number | undefined;
  /** Defined while commands are gathered: the time that a caller needed for each command before. */
  private cycleBeforeMs: number | undefined;
  private roundTripMs = 0;
  private holdMs = 0;
  /** The windows that must pass before the next attempt, and their number after the next failed attempt. */
  private pause = 0;
  private nextPause = 1;
  private successes = 0;

  constructor(
    private readonly commands: Pick<Calls, 'size' | 'unsent' | 'last'>,
    private readonly time: Timers & Pick<Clock, 'now'>,
    flush: () => void,
  ) {
    this.timer = time.timer(flush);
  }

  /** Called after a command was added. */
  added(timeout: number): void {
    const { size } = this.commands;
    if (this.callers === 0 && size < MIN_CALLERS) return;
    this.addedAt = this.time.now();
    this.isRoundOpen = true;
    if (timeout < MIN_TIMEOUT_MS) this.mayHold = false;
    if (size <= this.callers) return;
    this.giveUp();
    this.callers = size;
    this.window = windowFrom(this.addedAt);
  }

  /** Called before this many commands receive their answers. */
  answering(count: number): void {
    if (this.callers === 0) return;
    const { window } = this;
    this.answeredAt = this.time.now();
    window.answers += count;
    if (!this.isRoundOpen) return;
    this.isRoundOpen = false;
    this.mayHold = this.commands.size === this.callers;
    if (this.mayHold) {
      window.fullRounds++;
      window.fullMs += this.answeredAt - this.addedAt;
    }
    if (++window.rounds === WINDOW_ROUNDS) this.decide();
  }

  /**
   * Returns true if the unsent commands should wait. The gatherer then calls `flush` when their time is up.
   * @param isUrgent whether something else waits for these commands
   */
  holds(isUrgent: boolean): boolean {
    const waitMs = this.cycleBeforeMs !== undefined && this.mayHold && !isUrgent ? this.waitMs() : 0;
    // Timers cannot wait for less than a millisecond.
    if (waitMs < 1) this.release();
    else this.timer.start(Math.floor(waitMs));
    return waitMs >= 1;
  }

  /** Called when the client is closed, or has to resend its commands. */
  reset(): void {
    this.giveUp();
    this.release();
    this.callers = 0;
  }

  private waitMs(): number {
    const held = this.commands.last + 1 - this.commands.unsent;
    if (held === 0) return 0;
    this.heldUntil ??= this.answeredAt + this.holdMs;
    // The node would also keep these commands waiting until it has answered a batch of similar size.
    const inFlight = this.commands.size - held;
    if (2 * inFlight >= held) return this.heldUntil - this.time.now();
    // Each caller that misses the batch loses a round trip. Those that are held must not lose more than that together.
    const patienceMs = (this.roundTripMs * (this.callers - held)) / held;
    return Math.min(this.heldUntil, Math.max(this.addedAt, this.answeredAt) + patienceMs) - this.time.now();
  }

  private release(): void {
    if (this.heldUntil === undefined) return;
    this.heldUntil = undefined;
    this.timer.stop();
  }

  private decide(): void {
    const { callers, cycleBeforeMs } = this;
    const { began, answers, fullRounds, fullMs } = this.window;
    const elapsedMs = this.answeredAt - began;
    // By Little's law, this is the time from one command of a caller to its next.
    const cycleMs = (callers * elapsedMs) / answers;
    const isLoop = fullRounds >= MIN_FULL_ROUNDS && fullMs >= MIN_FULL_SHARE * elapsedMs;
    const isSplit = answers < TOGETHER_SHARE * callers * WINDOW_ROUNDS;
    if (cycleBeforeMs !== undefined) {
      if (isLoop && cycleMs <= cycleBeforeMs) this.succeeded();
      else this.giveUp();
    } else if (this.pause > 0) this.pause--;
    else if (isLoop && isSplit && callers <= MAX_CALLERS && cycleMs <= MAX_CYCLE_MS)
      this.cycleBeforeMs = cycleMs;
    this.roundTripMs = fullMs / fullRounds;
    // A command may have to wait for the batch in flight, and then for the callers of that batch.
    this.holdMs = Math.min(MAX_HOLD_MS, 2 * cycleMs);
    this.window = windowFrom(this.answeredAt);
    // Some callers may have left, so the next window counts them again.
    if (!isLoop) this.callers = 0;
  }

  private succeeded(): void {
    this.nextPause = 1;
    if (++this.successes % WINDOWS_PER_COMPARISON === 0) this.cycleBeforeMs = undefined;
  }

  /** Attempts that keep failing become rare. */
  private giveUp(): void {
    if (this.cycleBeforeMs === undefined) return;
    this.cycleBeforeMs = undefined;
    this.pause = this.nextPause - 1;
    this.nextPause = Math.min(MAX_PAUSE_WINDOWS, 4 * this.nextPause);
  }
}

function windowFrom(began: number): Window {
  return { began, rounds: 0, answers: 0, fullRounds: 0, fullMs: 0 };
}
