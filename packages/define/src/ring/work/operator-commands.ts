import {
  abortAttempt,
  actionId,
  cancelTimer,
  dropAction,
  retryAction,
  type ActionFailure,
} from '../../storage/action-rows.js';
import { invalid } from '../../handlers/invocation.js';
import { decodeKey, encodePart } from '../../storage/keys.js';
import { Prefix, prefixEnd, successor } from '../../storage/keyspace.js';
import type { Transaction } from '../../handlers/transaction.js';
import { firstTimerOf, timerWith } from '../../storage/timer-queue.js';
import { writeValue } from '../../wire/values.js';
import { DROP_ACTION, RETRY_ACTION, success } from '../../wire/index.js';
import type { WorkSelection, WorkSlice } from '../../wire/reports.js';

/**
 * One call handles at most this many rows, or stops after writing this many bytes. A retry rewrites the
 * arguments of its work.
 */
const SLICE_ROWS = 200;
const SLICE_BYTES = 16_000;

/**
 * Retries or drops the work with one number, or a slice of a selection. Returns undefined for any other
 * command.
 * @param isStranded whether no member has code for a name. Such work can be dropped by its number or its
 * name.
 */
export function operate(
  transaction: Transaction,
  command: unknown,
  which: unknown,
  isStranded: (name: string) => boolean,
): string | undefined {
  if (command !== RETRY_ACTION && command !== DROP_ACTION) return undefined;
  const { writes, now } = transaction;
  const act = (timer: number): boolean => {
    if (command === RETRY_ACTION) return retryAction(writes, timer, now);
    const name = timerWith(writes, timer)?.command;
    return (
      dropAction(writes, timer) || (name !== undefined && isStranded(name) && cancelTimer(writes, timer))
    );
  };
  if (typeof which === 'number' && Number.isSafeInteger(which)) {
    const isAborted = command === DROP_ACTION && abortAttempt(writes, which);
    const isJob = command === DROP_ACTION && actionId(writes, which) !== undefined;
    return success(writeValue((isJob && cancelTimer(writes, which)) || act(which) || isAborted));
  }
  if (!isSelection(which)) return invalid(`${command} takes the number of a timer, or a selection`);
  const { name, pending } = which;
  if (pending && name !== undefined && isStranded(name) && firstTimerOf(writes, name) === undefined)
    return invalid(`the engine has no action or command named ${name}`);
  const dropsQueue = command === DROP_ACTION && name !== undefined && (pending || isStranded(name));
  return success(
    writeValue(dropsQueue ? dropQueue(transaction, name) : eachFailing(transaction, which, act)),
  );
}

function isSelection(which: unknown): which is WorkSelection {
  if (typeof which !== 'object' || which === null) return false;
  const { name = '', from = 0, pending = false, ...unknown } = which as WorkSelection;
  return (
    typeof name === 'string' &&
    typeof pending === 'boolean' &&
    Number.isSafeInteger(from) &&
    Object.keys(unknown).length === 0
  );
}

function eachFailing(
  { writes }: Transaction,
  { name, from = 0 }: WorkSelection,
  act: (timer: number) => boolean,
): WorkSlice {
  let count = 0;
  for (let rows = 0, cursor = Prefix.failure + encodePart(from); ; rows++) {
    const [key, text] = writes.seek(cursor, prefixEnd(Prefix.failure)) ?? [];
    if (key === undefined) return { count, next: undefined };
    const timer = decodeKey(key.slice(Prefix.failure.length)) as number;
    // The next row may have arguments of the largest size.
    if (rows === SLICE_ROWS || writes.bytes > SLICE_BYTES) return { count, next: timer };
    if ((name === undefined || (JSON.parse(text!) as ActionFailure).action === name) && act(timer)) count++;
    cursor = successor(key);
  }
}

function dropQueue({ writes }: Transaction, name: string): WorkSlice {
  for (let count = 0; ; count++) {
    const timer = firstTimerOf(writes, name);
    if (timer === undefined) return { count, next: undefined };
    if (count === SLICE_ROWS) return { count, next: 0 };
    abortAttempt(writes, timer.id);
    cancelTimer(writes, timer.id);
  }
}
