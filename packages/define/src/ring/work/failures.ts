import { attempt as tryTo, type NodeId } from '@coterie/contract';
import { DEFAULT_BACKOFF, MAX_GIVE_UP_BYTES } from '../../definition/action.js';
import type { Attempt, Unfinished } from '../actions/attempt.js';
import {
  cancelTimer,
  failureOf,
  interruptionsOf,
  moveTimer,
  setFailure,
  setInterruptions,
  setJobHandledBy,
  type ActionFailure,
  type Lease,
} from '../../storage/action-rows.js';
import { Prefix, type Keyspace } from '../../storage/keyspace.js';
import type { Batch } from '../tables/batch.js';
import { NEVER, addTimer, timerWith, type AgreedTimer } from '../../storage/timer-queue.js';
import { parseValue, writeValue } from '../../wire/values.js';

/*
 * Timers, cron jobs and actions fail alike: the timer stays, set for the next attempt, and a second row has the error.
 */

/** How long the node on which an attempt has failed leaves the retry to the others: its code may be the cause. */
const YIELD_MS = 500;
const SHORT_ERROR_CHARS = 40;

export interface FailedAttempt {
  readonly timer: number;
  /** The number of the attempt, from 1. */
  readonly number: number;
  readonly node: NodeId;
  readonly error: string;
  /** Whether the error rules out a retry. */
  readonly terminal?: boolean | undefined;
  /** See `ActionFailure.lost`. */
  readonly lost?: boolean;
}

/** Keeps the error, and schedules the next attempt, if there is one. */
export function recordFailure(batch: Batch, attempt: FailedAttempt): void {
  const { timer, number, terminal } = attempt;
  const failed = timerWith(batch.writes, timer);
  if (failed === undefined) return;
  const name = failed.command;
  // The jitter keeps work that has failed together from being retried together.
  const jitter = 1 - ((Math.imul(timer + number, 0x9e3779b1) >>> 0) / 2 ** 32) * 0.25;
  const { first, max } = batch.runtime.version.actions.get(name)?.backoff ?? DEFAULT_BACKOFF;
  const backoffMs = Math.ceil(jitter * Math.min(max, first * 2 ** (number - 1)));
  const isLast = terminal === true || number >= (batch.runtime.version.maxAttempts.get(name) ?? Infinity);
  if (isLast) giveUp(batch, failed, attempt);
  else keep(batch, name, attempt, batch.now + backoffMs);
}

/** Ends the retries, and schedules `onGiveUp` in the same record, so that it runs once whichever node fails. */
function giveUp(batch: Batch, { command: name, line }: AgreedTimer, attempt: FailedAttempt): void {
  const command = batch.runtime.version.actions.get(name)?.onGiveUp;
  if (command === undefined) return keep(batch, name, attempt, NEVER);
  // Code without the option may have scheduled the job, and has then not checked the size.
  const call =
    Buffer.byteLength(line) <= MAX_GIVE_UP_BYTES &&
    tryTo(() => writeValue([command, attempt.error, ...(parseValue(line) as unknown[]).slice(1)]));
  if (call) setJobHandledBy(batch.writes, addTimer(batch.writes, batch.now, command, call), attempt.timer);
  const error = call ? attempt.error : `its arguments are too large to run ${command}; ${attempt.error}`;
  keep(batch, name, { ...attempt, error }, NEVER);
}

/** Records that the `onGiveUp` of a job has committed, unless an operator has retried or dropped the job since. */
export function recordHandled({ writes }: Batch, timer: number): void {
  const failure = finalFailureOf(writes, timer);
  if (failure !== undefined) setFailure(writes, timer, { ...failure, handled: true });
}

/**
 * Removes a completed job. A job that was given up meanwhile stays, because the program or an operator may have acted
 * on its failure. Its error then tells them that a retry would repeat the work.
 */
export function recordSuccess({ writes }: Batch, node: NodeId, timer: number): void {
  const failure = finalFailureOf(writes, timer);
  if (failure === undefined) return void cancelTimer(writes, timer);
  const error = `${failure.error}; node ${node} has completed the job afterwards`;
  setFailure(writes, timer, { ...failure, error });
}

/** Returns the failure of a job only if the job is given up. */
function finalFailureOf(keyspace: Keyspace, timer: number): ActionFailure | undefined {
  const failure = failureOf(keyspace, timer);
  return failure && timerWith(keyspace, timer)?.due === NEVER ? failure : undefined;
}

/** Records an attempt that has not completed its job. An interrupted job returns to its place in the queue. */
export function recordUnfinished(batch: Batch, node: NodeId, attempt: Attempt, outcome: Unfinished): void {
  const { writes, now } = batch;
  const { timer, number, due, action, isIsolated } = attempt;
  if (timerWith(writes, timer) === undefined) return;
  const { kind, error, terminal, isolate } = outcome;
  const isExcused = kind === 'interrupted' && mayRunAgain(batch, action.name);
  const count = interruptionsOf(writes, timer).count + Number(isExcused);
  setInterruptions(writes, timer, { count, isolated: isolate ?? (isExcused && isIsolated) });
  if (isExcused) moveTimer(writes, timer, Math.min(due, now));
  else recordFailure(batch, { timer, number, node, error, terminal });
}

/**
 * Records an attempt whose node has left without a report. That counts as a failure only from the second time in a
 * row, because the job may then be what ends its nodes. A node that was stopping is not lost.
 */
export function recordLoss(batch: Batch, { timer, node, number, mark }: Lease): void {
  const { writes, now } = batch;
  const name = timerWith(writes, timer)?.command;
  if (name === undefined) return;
  const before = interruptionsOf(writes, timer);
  const error = `node ${node} has not reported its result`;
  const lost = mark !== 'stopping';
  if ((lost && before.lost) || !mayRunAgain(batch, name))
    return recordFailure(batch, { timer, number, node, error, lost: true });
  setInterruptions(writes, timer, { ...before, count: before.count + 1, lost });
  // A node that was cut off needs a moment to notice it, and to abort the attempt.
  moveTimer(writes, timer, now + DEFAULT_BACKOFF.first);
}

/** Programs use `maxAttempts: 1` for work that must not start twice, whatever has ended its attempt. */
function mayRunAgain({ runtime }: Batch, name: string): boolean {
  return runtime.version.maxAttempts.get(name) !== 1;
}

/** Like {@link recordFailure}, for a temporary cause such as a full engine. It does not count as an attempt. */
export function recordObstacle(
  batch: Batch,
  { id, command }: AgreedTimer,
  node: NodeId,
  error: string,
): void {
  const number = failureOf(batch.writes, id)?.attempts ?? 0;
  keep(batch, command, { timer: id, number, node, error }, batch.now + DEFAULT_BACKOFF.first);
}

/** When this node may run the timer. */
export function dueOn(node: NodeId, keyspace: Keyspace, { id, due }: AgreedTimer): number {
  const anyFailing = (keyspace.get(Prefix.failureCount) ?? '0') !== '0';
  return anyFailing && failureOf(keyspace, id)?.node === node ? due + YIELD_MS : due;
}

export function isGivenUp({ due }: AgreedTimer): boolean {
  return due === NEVER;
}

function keep({ writes, now, quota }: Batch, name: string, attempt: FailedAttempt, due: number): void {
  const { timer, number: attempts, node, error, lost } = attempt;
  setFailure(writes, timer, {
    action: name,
    attempts,
    since: failureOf(writes, timer)?.since ?? now,
    error: quota.hasRoomForErrors ? error : error.slice(0, SHORT_ERROR_CHARS),
    node,
    lost,
  });
  moveTimer(writes, timer, due);
}
