import type { Catalog } from '../../definition/catalog.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Batch } from './batch.js';
import { isShifting } from './shift-progress.js';
import { continueShift } from './time-shift.js';

/** Work that no client calls. Both methods belong together: without `due`, it would run only while the engine is busy. */
export interface Work {
  /** The engine's time at which there is something to do, 0 for at once, or Infinity. */
  due(keyspace: Keyspace, catalog: Catalog): number;
  run(batch: Batch): void;
}

/** Whether calls wait for this batch. The engine is `quiet` if no node has run any for a while. */
export type Load = 'busy' | 'idle' | 'quiet';

export interface Phase {
  /** What the operator reads if the time limit keeps terminating the phase. */
  readonly title: string;
  /** The share of the batch that may be full at the end of the phase. Absent if the work cannot be divided. */
  readonly share?: Readonly<Record<'busy' | 'idle', number>> & { readonly quiet?: 'large' };
  /** A shift of the engine's time moves the deadlines, so nothing is due by them until it has ended. */
  readonly waitsForShift?: true;
  readonly work: readonly Work[];
}

export interface Workers {
  readonly schemaChanges: { readonly declaring: Work; readonly passes: Work };
  readonly actions: Work;
  readonly scheduled: readonly Work[];
  readonly expiry: readonly Work[];
}

/** All that a batch does before it runs the calls, in that order. */
export function backgroundWork({ schemaChanges, actions, scheduled, expiry }: Workers): Phase[] {
  const phases: Phase[] = [
    { title: 'declaring the tables and indexes', work: [schemaChanges.declaring] },
    {
      title: 'scheduling actions',
      share: { busy: 1 / 4, idle: 1 / 2 },
      waitsForShift: true,
      work: [actions],
    },
    { title: 'running timers', share: { busy: 1 / 2, idle: 3 / 4 }, waitsForShift: true, work: scheduled },
    // This follows the timers, so that it cannot schedule commands faster than they run.
    {
      title: 'deleting expired rows',
      share: { busy: 3 / 5, idle: 7 / 8 },
      waitsForShift: true,
      work: expiry,
    },
    { title: "shifting the engine's time", share: { busy: 1 / 2, idle: 1 }, work: [SHIFT] },
    {
      title: 'a pass over a table',
      share: { busy: 2 / 3, idle: 1, quiet: 'large' },
      work: [schemaChanges.passes],
    },
  ];
  return phases.filter(({ work }) => work.length > 0);
}

const SHIFT: Work = {
  due: (keyspace) => (isShifting(keyspace) ? 0 : Infinity),
  run: (batch) => void (isShifting(batch.writes) && continueShift(batch)),
};

export function earliestOf(all: readonly Work[], keyspace: Keyspace, catalog: Catalog): number {
  let due = Infinity;
  for (const work of all) if ((due = Math.min(due, work.due(keyspace, catalog))) === 0) break;
  return due;
}

export function runPhase({ share, waitsForShift, work }: Phase, batch: Batch, load: Load): void {
  if (waitsForShift && isShifting(batch.writes)) return;
  if (share?.quiet === 'large' && load === 'quiet') batch.beginLargePhase();
  else if (share !== undefined) batch.beginPhase(load === 'busy' ? share.busy : share.idle);
  for (const each of work) each.run(batch);
}
