import type { NodeId } from '@coterie/contract';
import { encodePart } from './keys.js';
import { Prefix, pairsWith, type Keyspace } from './keyspace.js';
import type { WriteSet } from './write-set.js';
import { deleteTimer, putTimer, timerWith } from './timer-queue.js';

/*
 * A scheduled action is a timer, and a row with its id. While a node has a lease on it, the timer is set for the end of
 * the lease, as with the visibility timeout of a queue. After a failure it is set for the next attempt, and a second
 * row has the error.
 */

/** A node's claim on one attempt of a job. It occupies one of the action's slots. */
export interface Lease {
  /** Negative in some leases of release 0.1.9. Such a lease belongs to no job, and only occupies a slot. */
  readonly timer: number;
  readonly node: NodeId;
  /** The number of the attempt. */
  readonly number: number;
  readonly expires: number;
  /**
   * - `waiting`: the attempt has not begun, because it needs a process of its own or a free slot.
   * - `cancelled`: a command has asked the node to abort the attempt.
   * - `stopping`: the node has begun an orderly stop.
   */
  readonly mark?: 'waiting' | 'cancelled' | 'stopping' | undefined;
  /** When the attempt began, or when its job was due if it is waiting. Undefined if release 0.1.9 wrote the lease. */
  readonly since?: number | undefined;
}

/** `since` is stored as its distance from `expires`, which stays right when the engine's time is shifted. */
type StoredLease = readonly [
  timer: number,
  node: NodeId,
  number: number,
  expires: number,
  mark?: Lease['mark'] | null,
  span?: number | null,
];

/** What is known about the attempts of a job apart from its failures. */
export interface Interruptions {
  /** The number of attempts that do not count against `maxAttempts`. */
  readonly count: number;
  /** Whether the next attempt needs a process of its own. */
  readonly isolated?: boolean | undefined;
  /** Whether the node of the last attempt was lost. */
  readonly lost?: boolean | undefined;
}

/** The failure of an action, or of a command that a timer has run. */
export interface ActionFailure {
  readonly action: string;
  /** The number of failed attempts. */
  readonly attempts: number;
  /** When the first attempt failed. */
  readonly since: number;
  /** The error message of the last attempt. */
  readonly error: string;
  /** The node of the last attempt. Absent in the rows of earlier releases. */
  readonly node?: NodeId | undefined;
  /** Whether that node has left without reporting a result, so that the attempt may have crashed it. */
  readonly lost?: boolean | undefined;
  /** Whether the job is given up, and its `onGiveUp` has committed. */
  readonly handled?: boolean | undefined;
}

export function actionId(keyspace: Keyspace, timer: number): string | undefined {
  return keyspace.get(Prefix.action + timer);
}

/**
 * Timer numbers repeat after a restore, so an action's id is random. The id is stored with the command that schedules
 * the action.
 */
export function setActionId(writes: WriteSet, timer: number, id: string): string {
  writes.set(Prefix.action + timer, id);
  return id;
}

export function parseLeases(text = '[]'): Lease[] {
  return (JSON.parse(text) as StoredLease[]).map(([timer, node, number, expires, mark, span]) => ({
    timer,
    node,
    number,
    expires,
    mark: mark ?? undefined,
    since: typeof span === 'number' ? expires - span : undefined,
  }));
}

export function formatLeases(leases: readonly Lease[]): string | undefined {
  const stored = leases.map(({ timer, node, number, expires, mark, since }): StoredLease => [
    timer,
    node,
    number,
    expires,
    mark,
    since === undefined ? null : Math.round(expires - since),
  ]);
  return leases.length === 0 ? undefined : JSON.stringify(stored);
}

export function leasesOf(keyspace: Keyspace, action: string): Lease[] {
  return parseLeases(keyspace.get(Prefix.leases + encodePart(action)));
}

export function allLeases(keyspace: Keyspace): Lease[] {
  return [...pairsWith(keyspace, Prefix.leases)].flatMap(([, text]) => parseLeases(text));
}

export function setLeases(writes: WriteSet, action: string, leases: readonly Lease[]): void {
  writes.put(Prefix.leases + encodePart(action), formatLeases(leases));
}

export function failureOf(keyspace: Keyspace, timer: number): ActionFailure | undefined {
  const text = keyspace.get(Prefix.failure + encodePart(timer));
  return text === undefined ? undefined : (JSON.parse(text) as ActionFailure);
}

export function setFailure(writes: WriteSet, timer: number, failure: ActionFailure | undefined): void {
  const key = Prefix.failure + encodePart(timer);
  const change = Number(failure !== undefined) - Number(writes.get(key) !== undefined);
  writes.set(key, failure && JSON.stringify(failure));
  if (change !== 0)
    writes.put(Prefix.failureCount, `${Number(writes.get(Prefix.failureCount) ?? 0) + change}`);
}

export function interruptionsOf(keyspace: Keyspace, timer: number): Interruptions {
  const text = keyspace.get(Prefix.interruptions + timer);
  return text === undefined ? { count: 0 } : (JSON.parse(text) as Interruptions);
}

export function setInterruptions(writes: WriteSet, timer: number, row: Interruptions): void {
  writes.set(Prefix.interruptions + timer, row.count > 0 || row.isolated ? JSON.stringify(row) : undefined);
}

/** Returns the job for which this timer runs `onGiveUp`, if it is such a timer. */
export function jobHandledBy(keyspace: Keyspace, timer: number): number | undefined {
  const text = keyspace.get(Prefix.interruptions + timer);
  return text === undefined ? undefined : (JSON.parse(text) as { handles?: number }).handles;
}

/** The timer of a command has no interruptions. Its link uses that row, which every release deletes with the timer. */
export function setJobHandledBy(writes: WriteSet, timer: number, job: number): void {
  writes.set(Prefix.interruptions + timer, JSON.stringify({ count: 0, handles: job }));
}

/** Asks the node that runs an attempt of this job to abort it. Returns false if no attempt is running. */
export function abortAttempt(writes: WriteSet, timer: number): boolean {
  for (const [key, text] of pairsWith(writes, Prefix.leases)) {
    const leases = parseLeases(text);
    const at = leases.findIndex((lease) => timer > 0 && lease.timer === timer);
    if (at < 0) continue;
    writes.put(key, formatLeases(leases.with(at, { ...leases[at]!, mark: 'cancelled' })));
    return true;
  }
  return false;
}

/** Removes a timer, whether it is for a command or an action. */
export function cancelTimer(writes: WriteSet, timer: number): boolean {
  if (!deleteTimer(writes, timer)) return false;
  writes.set(Prefix.action + timer, undefined);
  writes.set(Prefix.interruptions + timer, undefined);
  setFailure(writes, timer, undefined);
  return true;
}

export function moveTimer(writes: WriteSet, id: number, due: number): void {
  const timer = timerWith(writes, id)!;
  deleteTimer(writes, id);
  putTimer(writes, { ...timer, due });
}

/** Returns false if no failed work has this number. */
export function retryAction(writes: WriteSet, timer: number, now: number): boolean {
  const failure = failureOf(writes, timer);
  if (failure === undefined || timerWith(writes, timer) === undefined) return false;
  if (leasesOf(writes, failure.action).some((lease) => lease.timer === timer)) return true;
  setFailure(writes, timer, { ...failure, node: undefined, handled: undefined });
  moveTimer(writes, timer, now);
  return true;
}

/** Returns false if no failed work has this number. */
export function dropAction(writes: WriteSet, timer: number): boolean {
  if (failureOf(writes, timer) === undefined) return false;
  // A node with an SDK from before actions cancels only the timer.
  if (!cancelTimer(writes, timer)) setFailure(writes, timer, undefined);
  return true;
}
