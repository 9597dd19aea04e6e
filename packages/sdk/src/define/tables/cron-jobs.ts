import { moveTimer } from '../actions/action-rows.js';
import { schedule } from '../invocation.js';
import { encodePart } from '../storage/keys.js';
import { Prefix, type Keyspace, type Pair } from '../storage/keyspace.js';
import { timerWith } from '../timer-queue.js';
import type { Version } from '../version.js';
import { isGivenUp } from '../work/failures.js';
import type { Batch } from './batch.js';

/*
 * The row of a cron job has the time up to which its schedule is done, and not the schedule: so nodes with different code agree.
 * Runs that were missed while the cluster was down become one, and a run is skipped while the one before has not ended.
 */

type CronRow = readonly [doneUntil: number, timer: number];

function rowOf(keyspace: Keyspace, name: string): CronRow | undefined {
  const text = keyspace.get(Prefix.cron + encodePart(name));
  return text === undefined ? undefined : (JSON.parse(text) as CronRow);
}

export function nextCronJob({ cron }: Version, keyspace: Keyspace): number {
  let due = Infinity;
  for (const [name, next] of cron) {
    const row = rowOf(keyspace, name);
    due = Math.min(due, row === undefined ? 0 : next(row[0]));
  }
  return due;
}

/** Sets a timer for each job that is due. */
export function startCronJobs({ writes, now, runtime }: Batch): void {
  for (const [name, next] of runtime.version.cron) {
    const row = rowOf(writes, name);
    if (row !== undefined && next(row[0]) > now) continue;
    let timer = row?.[1] ?? 0;
    const before = timerWith(writes, timer);
    if (row !== undefined && (before === undefined || isGivenUp(before)))
      timer = schedule(runtime.version, runtime.environment, writes, now, [name]);
    // The backoff of a command must not outlast its schedule.
    else if (before !== undefined && before.due > now && runtime.version.commands.has(name))
      moveTimer(writes, timer, now);
    writes.put(Prefix.cron + encodePart(name), JSON.stringify([now, timer] satisfies CronRow));
  }
}

/** After a shift of the time back, a job continues from the new time. */
export function rewindCronJob({ writes, now }: Batch, [key, text]: Pair): void {
  const [doneUntil, timer] = JSON.parse(text) as CronRow;
  if (doneUntil > now) writes.put(key, JSON.stringify([now, timer] satisfies CronRow));
}
