import { attempt } from '@coterie/contract';
import { moveTimer } from '../../storage/action-rows.js';
import { scheduleOf } from '../../definition/cron.js';
import { schedule } from '../../handlers/invocation.js';
import type { Peers } from '../peers.js';
import { decodeKey, encodePart } from '../../storage/keys.js';
import { Prefix, pairsWith, type Keyspace, type Pair } from '../../storage/keyspace.js';
import { timerWith } from '../../storage/timer-queue.js';
import type { Version } from '../../definition/version.js';
import type { CodeSummary } from '../../wire/index.js';
import { isGivenUp } from '../work/failures.js';
import type { Batch } from './batch.js';

/** `expressions` are the schedules that have been in force since `doneUntil`. Old stored rows lack them. */
type CronRow = readonly [doneUntil: number, timer: number, expressions?: readonly string[]];

/**
 * Sets the timers of cron jobs. The schedules of all members are in force, each from when it first appears. Runs that
 * were missed while the cluster was down become one, and a run is skipped while the one before has not ended.
 */
export class CronJobs {
  /** The members' code for which no row was obsolete. */
  private checked: readonly CodeSummary[] | undefined;

  constructor(
    private readonly version: Version,
    private readonly peers: Peers,
  ) {}

  due(keyspace: Keyspace): number {
    if (this.checked !== this.peers.codes && this.obsolete(keyspace).length > 0) return 0;
    this.checked = this.peers.codes;
    let due = Infinity;
    for (const [name, next] of this.version.cron) {
      const row = rowOf(keyspace, name);
      due = Math.min(due, row === undefined || this.hasChanged(name, row) ? 0 : next(row[0]));
    }
    return due;
  }

  start(batch: Batch): void {
    const { writes, now } = batch;
    if (this.checked !== this.peers.codes)
      for (const key of this.obsolete(writes)) writes.put(key, undefined);
    for (const [name, next] of this.version.cron) {
      const row = rowOf(writes, name);
      const hasChanged = row === undefined || this.hasChanged(name, row);
      if (!hasChanged && next(row[0]) > now) continue;
      let timer = row?.[1] ?? 0;
      if (row !== undefined) {
        const [doneUntil, , expressions] = row;
        const isDue = (expression: string): boolean =>
          (attempt(() => scheduleOf(expression)(doneUntil)) ?? Infinity) <= now;
        if (hasChanged && expressions !== undefined ? expressions.some(isDue) : next(doneUntil) <= now)
          timer = this.run(batch, name, timer);
      }
      const written: CronRow = [now, timer, this.expressionsOf(name)];
      writes.put(Prefix.cron + encodePart(name), JSON.stringify(written));
    }
  }

  /**
   * Returns the timer of this run.
   * @param timer the timer of the previous run
   */
  private run({ writes, now, runtime }: Batch, name: string, timer: number): number {
    const before = timerWith(writes, timer);
    if (before === undefined || isGivenUp(before))
      return schedule(this.version, runtime.environment, writes, now, [name]);
    // The backoff of a command must not outlast its schedule.
    if (before.due > now && this.version.commands.has(name)) moveTimer(writes, timer, now);
    return timer;
  }

  private hasChanged(name: string, [, , expressions]: CronRow): boolean {
    return expressions?.join('\n') !== this.expressionsOf(name).join('\n');
  }

  private expressionsOf(name: string): string[] {
    const others = this.peers.codes.flatMap(({ cron }) => (Object.hasOwn(cron, name) ? cron[name]! : []));
    return [...new Set([this.version.spec.cron![name]!, ...others])].sort();
  }

  /** The rows of jobs that no member has. If such a job returns, it has missed nothing. */
  private obsolete(keyspace: Keyspace): string[] {
    const { codes } = this.peers;
    return Array.from(pairsWith(keyspace, Prefix.cron), ([key]) => key).filter((key) => {
      const name = decodeKey(key.slice(Prefix.cron.length)) as string;
      return !this.version.cron.has(name) && !codes.some(({ cron }) => Object.hasOwn(cron, name));
    });
  }
}

/** After a shift of the time back, a job continues from the new time. */
export function rewindCronJob({ writes, now }: Batch, [key, text]: Pair): void {
  const [doneUntil, ...rest] = JSON.parse(text) as CronRow;
  if (doneUntil > now) writes.put(key, JSON.stringify([now, ...rest]));
}

function rowOf(keyspace: Keyspace, name: string): CronRow | undefined {
  const text = keyspace.get(Prefix.cron + encodePart(name));
  return text === undefined ? undefined : (JSON.parse(text) as CronRow);
}
