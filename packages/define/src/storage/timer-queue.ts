import { decodeParts, encodePart } from './keys.js';
import { Prefix, firstWith, prefixEnd, type Keyspace, type Pair } from './keyspace.js';
import type { WriteSet } from './write-set.js';

/*
 * The agreed timers of an engine, in a keyspace. They run in the order of their times, and then of their ids. Each
 * command has a queue of its own, so that a node can leave those that its code lacks to other nodes.
 */

/** The due time of work that is no longer retried. */
export const NEVER = Number.MAX_VALUE;

export interface AgreedTimer {
  readonly id: number;
  readonly due: number;
  readonly command: string;
  /** The call, serialised. */
  readonly line: string;
}

export function nextTimerId(keyspace: Keyspace): number {
  return Number(keyspace.get(Prefix.nextTimer) ?? 1);
}

export function addTimer(writes: WriteSet, due: number, command: string, line: string): number {
  const id = nextTimerId(writes);
  writes.put(Prefix.nextTimer, `${id + 1}`);
  putTimer(writes, { id, due, command, line });
  return id;
}

/** Adds a timer, whose id must be unused. */
export function putTimer(writes: WriteSet, { id, due, command, line }: AgreedTimer): void {
  const key = Prefix.timer + encodePart(command) + encodePart(due) + encodePart(id);
  writes.set(key, line, null);
  writes.set(Prefix.timerId + id, key, null);
}

export function deleteTimer(writes: WriteSet, id: number): boolean {
  const key = typeof id === 'number' ? writes.get(Prefix.timerId + id) : undefined;
  if (key === undefined) return false;
  writes.set(Prefix.timerId + id, undefined, key);
  writes.set(key, undefined);
  return true;
}

/** The first timer of each queue. */
export function firstTimers(keyspace: Keyspace): AgreedTimer[] {
  const timers: AgreedTimer[] = [];
  for (let pair = firstWith(keyspace, Prefix.timer); pair !== undefined;) {
    const timer = timerOf(pair);
    timers.push(timer);
    pair = keyspace.seek(prefixEnd(Prefix.timer + encodePart(timer.command)), prefixEnd(Prefix.timer));
  }
  return timers;
}

export function firstTimer(keyspace: Keyspace): AgreedTimer | undefined {
  return firstTimers(keyspace).sort((a, b) => a.due - b.due || a.id - b.id)[0];
}

export function firstTimerOf(keyspace: Keyspace, command: string): AgreedTimer | undefined {
  const pair = firstWith(keyspace, Prefix.timer + encodePart(command));
  return pair && timerOf(pair);
}

/** Returns the prefix of the keys of a queue, and the key below which its timers are due at `now`. */
export function queueOf(command: string, now: number): { prefix: string; dueBelow: string } {
  const prefix = Prefix.timer + encodePart(command);
  return { prefix, dueBelow: prefixEnd(prefix + encodePart(now)) };
}

export function timerWith(keyspace: Keyspace, id: number): AgreedTimer | undefined {
  const key = keyspace.get(Prefix.timerId + id);
  return key === undefined ? undefined : timerOf([key, keyspace.get(key)!]);
}

export function timerOf([key, line]: Pair): AgreedTimer {
  const [command, due, id] = decodeParts(key.slice(1)) as [string, number, number];
  return { id, due, command, line };
}
