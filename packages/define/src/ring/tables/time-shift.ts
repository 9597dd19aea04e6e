import { CURSOR_KEY } from '../../handlers/cursors.js';
import { formatLeases, moveTimer, parseLeases, type ActionFailure } from '../../storage/action-rows.js';
import { Prefix, prefixEnd, type Pair } from '../../storage/keyspace.js';
import { timerWith } from '../../storage/timer-queue.js';
import type { Batch } from './batch.js';
import { rewindCronJob } from './cron-jobs.js';
import { shiftCursorKey } from './cursor-key.js';
import { shiftExpiry } from './idempotency.js';
import type { ShiftProgress } from './shift-progress.js';

/*
 * After a shift of the engine's time, all stored deadlines have to follow. There may be millions, so ordinary records
 * move them in slices, and nothing is due until the last one. Commands run meanwhile. A row has the progress, so any
 * node can continue, also after a restart.
 */

/** Returns false if the rows below this one need no change. */
type Move = (batch: Batch, row: Pair, progress: ShiftProgress) => boolean | void;

const PHASES: readonly (readonly [prefix: string, Move])[] = [
  [Prefix.gone, ({ writes, now }, [key]) => writes.put(key, `${now}`)],
  [
    Prefix.catalog,
    (batch, [key], { byMs }) => (key === CURSOR_KEY ? shiftCursorKey(batch, byMs) : retryBackfills(batch)),
  ],
  [Prefix.cron, rewindCronJob],
  [Prefix.leases, moveLeases],
  [Prefix.failure, moveFailure],
  [Prefix.timerId, moveTimerRow],
  [Prefix.idempotencyExpiry, (batch, [key], { byMs }) => shiftExpiry(batch, key, byMs)],
];

export function continueShift(batch: Batch): void {
  const { writes } = batch;
  const progress = JSON.parse(writes.get(Prefix.timeShift)!) as ShiftProgress;
  do {
    const [prefix, move] = PHASES[progress.phase]!;
    const row = writes.seek(prefix, progress.below ?? prefixEnd(prefix), true);
    progress.below = row !== undefined && move(batch, row, progress) !== false ? row[0] : undefined;
    if (progress.below === undefined) progress.phase++;
  } while (progress.phase < PHASES.length && batch.hasRoom);
  writes.put(Prefix.timeShift, progress.phase < PHASES.length ? JSON.stringify(progress) : undefined);
}

function retryBackfills(batch: Batch): void {
  batch.alter(({ tables }) => {
    for (const { backfill } of tables.flatMap((table) => [table, ...table.indexes, ...(table.derived ?? [])]))
      if (backfill?.retryAt !== undefined) backfill.retryAt = batch.now;
  });
}

function moveLeases({ writes }: Batch, [key, text]: Pair, { byMs }: ShiftProgress): void {
  const leases = parseLeases(text).map((lease) => ({
    ...lease,
    expires: lease.expires + byMs,
    since: lease.since && lease.since + byMs,
  }));
  writes.put(key, formatLeases(leases));
}

function moveFailure({ writes }: Batch, [key, text]: Pair, { byMs }: ShiftProgress): void {
  const failure = JSON.parse(text) as ActionFailure;
  writes.set(key, JSON.stringify({ ...failure, since: failure.since + byMs }));
}

function moveTimerRow({ writes }: Batch, [key]: Pair, { byMs, firstLaterTimer }: ShiftProgress): void {
  const id = Number(key.slice(Prefix.timerId.length));
  if (id < firstLaterTimer) moveTimer(writes, id, timerWith(writes, id)!.due + byMs);
}
