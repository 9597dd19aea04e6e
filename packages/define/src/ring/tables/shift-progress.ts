import { Prefix, writeLine, type Keyspace } from '../../storage/keyspace.js';
import { nextTimerId } from '../../storage/timer-queue.js';

/** The row that exists while deadlines follow a shift of the time. */
export interface ShiftProgress {
  readonly byMs: number;
  /** Timers from this id on were set in the new time. */
  readonly firstLaterTimer: number;
  /** The kind of rows that is being moved, and the key below which they have yet to be moved. */
  phase: number;
  below?: string | undefined;
}

export function isShifting(keyspace: Keyspace): boolean {
  return keyspace.get(Prefix.timeShift) !== undefined;
}

/** The write that begins the work. */
export function beginShift(keyspace: Keyspace, byMs: number): string {
  const progress: ShiftProgress = { byMs, firstLaterTimer: nextTimerId(keyspace), phase: 0 };
  return writeLine(Prefix.timeShift, JSON.stringify(progress));
}
