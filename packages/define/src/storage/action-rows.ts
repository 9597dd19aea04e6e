import type { NodeId } from '@coterie/contract';
import { encodePart } from './keys.js';
import { Prefix, type Keyspace } from './keyspace.js';
import type { WriteSet } from './write-set.js';
import { deleteTimer, putTimer, timerWith } from './timer-queue.js';

/*
 * A scheduled action is a timer, and a row with its id. While a node has a lease on it, the timer is set for the end of
 * the lease, as with the visibility timeout of a queue. After a failure it is set for the next attempt, and a second
 * row has the error.
 */

export type Lease = readonly [timer: number, node: NodeId, attempt: number, expires: number];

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
  readonly node?: NodeId;
  /** Whether that node has left without reporting a result, so that the attempt may have crashed it. */
  readonly lost?: boolean | undefined;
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

export function leasesOf(keyspace: Keyspace, action: string): Lease[] {
  return JSON.parse(keyspace.get(Prefix.leases + encodePart(action)) ?? '[]') as Lease[];
}

export function setLeases(writes: WriteSet, action: string, leases: readonly Lease[]): void {
  writes.put(Prefix.leases + encodePart(action), leases.length === 0 ? undefined : JSON.stringify(leases));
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

/** Removes a timer, whether it is for a command or an action. */
export function cancelTimer(writes: WriteSet, timer: number): boolean {
  if (!deleteTimer(writes, timer)) return false;
  writes.set(Prefix.action + timer, undefined);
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
  if (leasesOf(writes, failure.action).some(([leased]) => leased === timer)) return true;
  const { node: _, ...onAnyNode } = failure;
  setFailure(writes, timer, onAnyNode);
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
