import { attempt } from '../../attempt.js';
import { dropAction, retryAction } from '../actions/action-rows.js';
import { failed, invalid, nameOf, resolve } from '../invocation.js';
import { readValue, writeValue } from '../values.js';
import { DROP_ACTION, RETRY_ACTION, decodeCommand, isSuccess, success } from '../wire.js';
import type { Batch } from './batch.js';
import type { RunCall } from './call-queue.js';
import { keyedCall, recall, remember } from './idempotency.js';
import type { Transaction } from './transaction.js';

export interface ClientCall {
  readonly line: string;
  readonly caller: string;
  readonly number: number;
  readonly arrived: number;
  readonly fromAction: boolean;
}

/** Runs a client's command as a transaction of the batch. */
export function runCall(batch: Batch, call: ClientCall): ReturnType<RunCall> {
  const { runtime } = batch;
  const command = decodeCommand(call.line);
  if (command.kind === 'unreadableKey') return invalid('the idempotency key cannot be read');
  const keyed = command.kind === 'keyed' ? keyedCall(command) : undefined;
  const known = keyed && recall(batch, keyed);
  if (known !== undefined) return known;
  const line = command.call;
  let name: string | undefined;
  const run = (transaction: Transaction): string => {
    const invocation = resolve(
      line,
      runtime.version,
      call.fromAction ? 'command of an action' : 'command',
      'lossless',
    );
    if (typeof invocation === 'string') return operate(transaction, line) ?? invocation;
    name = invocation.name;
    return runtime.answer(invocation);
  };
  const result = batch.transact(`call ${call.caller} ${call.number}`, call.caller, (transaction) =>
    keyed === undefined ? run(transaction) : remember(transaction, keyed, run(transaction)),
  );
  if (typeof result !== 'string' && result.blocked !== undefined) return { blocked: result.blocked };
  name ??= nameOf(line);
  batch.outcomes.push([name, typeof result !== 'string' || !isSuccess(result), call.arrived]);
  if (typeof result === 'string') return result;
  batch.errors.push([`command ${name}`, result.error, true]);
  return keyed === undefined
    ? failed(result.error, true)
    : remember(batch, keyed, failed(result.error, true));
}

/** Undefined: it is none of an operator's commands. */
function operate({ writes, now }: Transaction, line: string): string | undefined {
  const [name, timer] = [attempt(() => readValue(line))].flat() as unknown[];
  if (name !== RETRY_ACTION && name !== DROP_ACTION) return undefined;
  if (typeof timer !== 'number' || !Number.isSafeInteger(timer))
    return invalid(`${name} takes the number of a timer`);
  return success(
    writeValue(name === RETRY_ACTION ? retryAction(writes, timer, now) : dropAction(writes, timer)),
  );
}
