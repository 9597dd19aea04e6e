/* The first stage of an undo: what has happened to each row and timer since a chosen call first changed it. */
import { isDeepStrictEqual } from 'node:util';
import { shapeOf, storedRow } from '../handlers/rows.js';
import { parseLeases } from '../storage/action-rows.js';
import { Prefix } from '../storage/keyspace.js';
import { detached } from '../storage/page.js';
import { timerOf } from '../storage/timer-queue.js';
import { EXPIRING, REWRITING } from '../wire/call-notes.js';
import type { UndoneTimer } from '../wire/repair.js';
import { callOf, ownTimerIn, type Call, type Change } from './changes.js';
import { GivenDefaults, namesDefaults } from './given-defaults.js';

/** One change of a row or a timer. The value of a row is its stored text, and that of a timer is JSON. */
export interface Edit {
  /** Undefined for changes that are missing from the archive. */
  readonly call: Call | undefined;
  readonly isChosen: boolean;
  was: string | undefined;
  is: string | undefined;
  /** The edit's place among the {@link Histories.defaults}. */
  readonly point: number;
  /** In an undo, the ids of calls that its transaction has taken back. */
  readonly undoes?: ReadonlySet<string> | undefined;
}

export interface Histories {
  readonly chosen: readonly Call[];
  /** The edits by the row's key in the store, or by {@link Prefix.timer} and the timer's number. */
  readonly edits: ReadonlyMap<string, Edit[]>;
  readonly defaults: GivenDefaults;
  /** The keys of the jobs that were removed after an attempt had begun. */
  readonly begunJobs: ReadonlySet<string>;
  /** How far the engine's time was shifted. The due times in the edits are those from before these shifts. */
  readonly shiftMs: number;
}

export const isRow = (id: string): boolean => id[0] === Prefix.row;

/**
 * @param except the stored names of tables to leave out
 * @param isOverdue whether a stored row of this table would have expired by now
 */
export async function historiesOf(
  changes: AsyncIterable<readonly Change[]>,
  isChosen: (call: Call) => boolean,
  except: readonly string[],
  isOverdue: (table: string, stored: string) => boolean,
): Promise<Histories> {
  const chosen = new Map<string, Call>();
  const edits = new Map<string, Edit[]>();
  /** No call has scheduled these timers. The run of a cron job that returned would start although its schedule may be gone. */
  const ownTimers = new Set<number | undefined>();
  const defaults = new GivenDefaults();
  const begunJobs = new Set<string>();
  let shiftMs = 0;
  let bookkeeping: readonly string[] = [];
  /** An expiry belongs to the mistake if the row would not be due without the chosen calls. */
  const isCaused = ({ command, writes }: Change): boolean =>
    command === EXPIRING &&
    writes.some(({ id, table }) => {
      const earlier = edits.get(id);
      if (table === undefined || earlier?.every((edit) => edit.isChosen) !== true) return false;
      return earlier[0]!.was === undefined || !isOverdue(table, earlier[0]!.was);
    });
  for await (const batch of changes)
    for (const change of batch) {
      shiftMs += change.shiftMs ?? 0;
      // The changes of one commit share their bookkeeping.
      if (bookkeeping !== change.bookkeeping)
        for (const line of (bookkeeping = change.bookkeeping))
          if (namesDefaults(line)) defaults.add(line);
          else ownTimers.add(ownTimerIn(line));
      if (change.writes.length + change.cleared.length === 0) continue;
      const isOne =
        chosen.has(change.id) || (change.command !== REWRITING && isChosen(change)) || isCaused(change);
      let call = chosen.get(change.id);
      if (isOne && call === undefined) chosen.set(detached(change.id), (call = callOf(change)));
      const undoes = change.undoes && new Set(change.undoes);
      const add = (id: string, was: string | undefined, is: string | undefined): void => {
        if (isOne && !edits.has(id)) edits.set(detached(id), []);
        // A slice would keep its whole chunk of the log in memory.
        edits.get(id)?.push({
          call: (call ??= callOf(change)),
          isChosen: isOne,
          was: was && detached(was),
          is: is && detached(is),
          point: defaults.point,
          undoes,
        });
      };
      for (const { id, table, was, is } of change.writes)
        if (table !== undefined && !except.includes(table)) add(id, was, is);
      for (const [id, { was, is }] of timerChanges(change, shiftMs))
        if (change.command === '$engine' && was === undefined) ownTimers.add(id);
        // A retry, a lease or a shift only moves a timer.
        else if ((was === undefined) === (is === undefined)) continue;
        else if (!ownTimers.has(id)) {
          add(Prefix.timer + id, was, is);
          const key = Prefix.timer + id;
          if (is === undefined && edits.has(key) && hasBegun(id, bookkeeping)) begunJobs.add(key);
        }
    }
  return { chosen: [...chosen.values()], edits, defaults, begunJobs, shiftMs };
}

/**
 * A node does not start an attempt that is still waiting when its job is cancelled. But a short job can also run and end
 * before its lease has lost that mark, and the same commit then removes the lease.
 */
function hasBegun(job: number, bookkeeping: readonly string[]): boolean {
  /** The written leases of an action come before its earlier ones. */
  const actionsWithout = new Set<string>();
  return bookkeeping.some((line) => {
    if (line[0] !== Prefix.leases) return false;
    const [action, text] = line.split('\t') as [string, string?];
    const lease = parseLeases(text).find(({ timer }) => timer === job);
    if (lease === undefined) actionsWithout.add(action);
    return lease !== undefined && (lease.mark !== 'waiting' || actionsWithout.has(action));
  });
}

/** The key of a timer contains its due time, and a job has its id under a second key. This joins them by number. */
function timerChanges({ writes }: Change, shiftMs: number): Map<number, { was?: string; is?: string }> {
  const timers = new Map<number, { was?: string; is?: string }>();
  const jobs = new Map(writes.filter(({ id }) => id[0] === Prefix.action).map((job) => [job.id, job]));
  for (const write of writes)
    for (const side of ['was', 'is'] as const) {
      const text = write[side];
      if (write.id[0] !== Prefix.timer || text === undefined) continue;
      const { id, due, command, line } = timerOf([write.id, text]);
      const timer: UndoneTimer = {
        due: due - shiftMs,
        command,
        line,
        job: jobs.get(Prefix.action + id)?.[side],
      };
      timers.set(id, { ...timers.get(id), [side]: JSON.stringify(timer) });
    }
  return timers;
}

/** Whether two values of a key are the same, including the order of their parts. A timer only exists or not. */
export function isSame(id: string, a: string | undefined, b: string | undefined): boolean {
  return isRow(id) ? a === b : (a === undefined) === (b === undefined);
}

/** Like {@link isSame}, but ignores the order, which a stored default or a pending migration can change. */
function isAlike(id: string, a: string | undefined, b: string | undefined): boolean {
  if (!isRow(id) || a === b || a === undefined || b === undefined) return isSame(id, a, b);
  return shapeOf(a) === shapeOf(b) && isDeepStrictEqual(storedRow(a), storedRow(b));
}

interface Link {
  readonly edit: Edit;
  /** The last edit that was in force before this one. */
  readonly below: Link | undefined;
}

/**
 * Returns the edits that are still in force, the oldest first. An undo removes the edits that it has taken back, and
 * the undo of an undo brings them back.
 * @param edits with the rows as handlers see them today, so that a migration or a stored default changes nothing
 */
export function editsInForce(id: string, edits: readonly Edit[]): Edit[] {
  const links: Link[] = [];
  let top: Link | undefined;
  edits.forEach((edit, at) => {
    const { was, is, undoes } = edit;
    const previous = at === 0 ? was : edits[at - 1]!.is;
    if (!isSame(id, previous, was))
      top = {
        edit: { call: undefined, isChosen: false, was: previous, is: was, point: edit.point },
        below: top,
      };
    // An ordinary call can also store a default, or a row in another shape.
    if ((edit.call?.command === REWRITING ? isAlike : isSame)(id, was, is)) return;
    const undoneIf = (matches: typeof isSame): Link | undefined =>
      links.find((each) => undoes!.has(each.edit.call!.id) && matches(id, each.edit.was, is));
    const undone =
      undoes === undefined || edit.isChosen ? undefined : (undoneIf(isSame) ?? undoneIf(isAlike));
    links.push({ edit, below: top });
    top = undone === undefined ? links.at(-1) : undone.below;
  });
  const inForce: Edit[] = [];
  for (let link = top; link !== undefined; link = link.below) inForce.push(link.edit);
  return inForce.reverse();
}
