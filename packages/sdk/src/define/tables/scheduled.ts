import { cancelTimer } from '../actions/action-rows.js';
import { invoke, resolve, synchronous, type Invocation } from '../invocation.js';
import type { Peers } from '../peers.js';
import { decodeKey } from '../storage/keys.js';
import { Prefix, firstWith, type Keyspace, type Pair } from '../storage/keyspace.js';
import { firstTimer, nextTimerId, putTimer } from '../timer-queue.js';
import type { Version } from '../version.js';
import type { Aborted, Batch } from './batch.js';
import { nextCronJob, startCronJobs } from './cron-jobs.js';
import { expireFirst, nextExpiry } from './idempotency.js';
import { TemporaryError } from './rows.js';

const RETRY_MS = 1000;
/** Nobody would repeat these transactions, so one long garbage collection must not make them time out. */
const ATTEMPTS = 3;

/** The transactions that no client calls: `gone`, timers, cron jobs, and the expiry of idempotency keys. Any node with the code runs them. */
export class Scheduled {
  constructor(
    private readonly version: Version,
    private readonly peers: Peers,
  ) {}

  due(keyspace: Keyspace): number {
    const gone = Number(this.firstGone(keyspace)?.[1] ?? Infinity);
    const timer = firstTimer(keyspace, this.version.commands)?.due ?? Infinity;
    return Math.min(gone, timer, nextExpiry(keyspace), nextCronJob(this.version, keyspace));
  }

  run(batch: Batch): void {
    while (batch.hasRoom && this.runGone(batch));
    startCronJobs(batch);
    const later = nextTimerId(batch.writes);
    while (batch.hasRoom && this.runTimer(batch, later));
    while (batch.hasRoom && nextExpiry(batch.writes) <= batch.now) expireFirst(batch.writes);
  }

  private firstGone(keyspace: Keyspace): Pair | undefined {
    const first = firstWith(keyspace, Prefix.gone);
    return first && this.version.spec.gone === undefined && this.peers.codes.some(({ gone }) => gone)
      ? undefined
      : first;
  }

  private runGone(batch: Batch): boolean {
    const [key, due] = this.firstGone(batch.writes) ?? [];
    if (key === undefined || Number(due) > batch.now) return false;
    const result = batch.transact(
      `gone ${key} ${due}`,
      decodeKey(key.slice(1)) as string,
      () => {
        synchronous(this.version.spec.gone?.(batch.runtime.context));
        return '';
      },
      ATTEMPTS,
    );
    batch.writes.put(key, isPostponed(batch, 'gone', result) ? `${batch.now + RETRY_MS}` : undefined);
    return true;
  }

  /** @param later timers from this id on were set in this batch, and wait for the next */
  private runTimer(batch: Batch, later: number): boolean {
    const timer = firstTimer(batch.writes, this.version.commands);
    if (timer === undefined || timer.due > batch.now || timer.id >= later) return false;
    const result = batch.transact(
      `timer ${timer.id}`,
      '',
      ({ writes }) => {
        cancelTimer(writes, timer.id);
        // Its arguments come from the engine's own code, perhaps of a later version than this node's schema.
        invoke(resolve(timer.line, this.version, 'timer', 'none') as Invocation, batch.runtime.context);
        return '';
      },
      ATTEMPTS,
    );
    if (typeof result !== 'string') cancelTimer(batch.writes, timer.id);
    if (isPostponed(batch, `the timer for ${timer.command}`, result))
      putTimer(batch.writes, { ...timer, due: batch.now + RETRY_MS });
    return true;
  }
}

/** Also notes the error for the log. */
function isPostponed(batch: Batch, where: string, result: string | Aborted): boolean {
  if (typeof result === 'string') return false;
  if (result.blocked === undefined) batch.errors.push([where, result.error, false]);
  return result.blocked !== undefined || result.error instanceof TemporaryError;
}
