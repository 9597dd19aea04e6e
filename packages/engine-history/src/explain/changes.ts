import type { NodeId } from '@coterie/sdk';
import type { NodeHistory, HistoryRecord } from '@coterie/sdk/history';
import { ofKind } from './records.js';

/** A ring that took the place of another, as one of its members has seen it. Times are in milliseconds. */
export interface Change {
  readonly at: number;
  readonly ring: string;
  readonly members: readonly NodeId[];
  readonly left: readonly NodeId[];
  readonly joined: readonly NodeId[];
  /** Undefined if the node did not say. */
  readonly quorate: boolean | undefined;
}

/** In place of a ring: the node has left one, and still looks for the next. */
export const NONE = 'none';

/** Changes with less time between them belong to one incident: a node that comes back, or a ring that cannot settle. */
const QUIET = 30_000;
/** The longest time before a change in which its cause is looked for, and after it. */
const BEFORE = 60_000;
const AFTER = 10_000;
/**
 * Further changes within this time after a node's departure belong to the same incident. Its return may come at any
 * time.
 */
const AWAY = 600_000;

/** The changes in a history, oldest first. */
export function changesOf({ records }: Pick<NodeHistory, 'records'>): Change[] {
  const changes: Change[] = [];
  let quorate: boolean | undefined;
  // A daemon starts without quorum, which says nothing about the rings of its previous life.
  let firstOfLife = 0;
  for (const record of records) {
    if (record.kind === 'start') {
      quorate = undefined;
      firstOfLife = changes.length;
    } else if (record.kind === 'quorum') {
      quorate = record.quorate;
      if (changes.length > firstOfLife) changes.push({ ...changes.pop()!, quorate });
    } else if (record.kind === 'ring') {
      const { at, ring, members, left, joined } = record;
      if (changes.length > firstOfLife && changes.at(-1)!.ring === NONE) changes.pop();
      changes.push({ at, ring, members, left, joined, quorate });
    } else if (record.kind === 'left') {
      const { at, members } = record;
      changes.push({ at, ring: NONE, members: [], left: members, joined: [], quorate });
    }
  }
  return changes;
}

/** A change that has to be explained, and the time in which its cause can be found. */
export interface Incident {
  readonly change: Change;
  /** The number of changes that followed one another, with this one. */
  readonly changes: number;
  /** The first of them. */
  readonly first: Change;
  readonly from: number;
  readonly to: number;
}

/**
 * The incident of the change with this ring, or the last one. A node that comes back is not what people ask about: the
 * change by which it went is.
 */
export function incidentOf(changes: readonly Change[], ring?: string): Incident | undefined {
  const target = changes.findLastIndex((change) => ring === undefined || change.ring === ring);
  if (target < 0) return undefined;
  let first = target;
  while (first > 0 && changes[first]!.at - changes[first - 1]!.at < QUIET) first--;
  let last = target;
  while (last + 1 < changes.length && changes[last + 1]!.at - changes[last]!.at < QUIET) last++;
  const candidates = ring === undefined ? changes.slice(first, target + 1) : [];
  const change = candidates.findLast((each) => !isGrowth(each)) ?? changes[target]!;
  return {
    change,
    changes: last - first + 1,
    first: changes[first]!,
    from: Math.max(changes[first]!.at - QUIET, change.at - BEFORE),
    to: Math.min(changes[last]!.at, change.at + BEFORE) + AFTER,
  };
}

/**
 * The incident together with the changes by which nodes went that have come back in it, or that went shortly before and
 * are still away.
 * @param ring as for {@link incidentOf}
 */
export function withAbsences(all: readonly Change[], incident: Incident, ring?: string): Incident {
  if (ring !== undefined && !isGrowth(incident.change)) return incident;
  const begin = all.indexOf(incident.first);
  const last = ring === undefined ? all.length - 1 : all.indexOf(incident.change);
  const went = new Map<NodeId, number>();
  const reach = all.slice(0, last + 1).map(({ ring, members, at }, i) => {
    const before = all[i - 1];
    if (before === undefined) return i;
    const recent = [...went.values()].filter((j) => at - all[j]!.at < AWAY);
    const back = members.flatMap((node) => went.get(node) ?? []);
    for (const node of members) went.delete(node);
    if (ring !== NONE) for (const node of before.members) if (!members.includes(node)) went.set(node, i);
    return Math.min(at - before.at < QUIET ? i - 1 : i, ...recent, ...back);
  });
  let first = begin;
  for (let i = last; i >= first; i--) first = Math.min(first, reach[i]!);
  const gone = all.slice(first, last + 1).findLast((change) => !isGrowth(change));
  return {
    change: ring === undefined ? (gone ?? incident.change) : incident.change,
    changes: incident.changes + begin - first,
    first: all[first]!,
    from: all[first]!.at - QUIET,
    to: Math.max(incident.to, all[last]!.at + AFTER),
  };
}

/** A node that is cut off does not see the changes that follow among the others. */
export function withSequel(incident: Incident, histories: readonly NodeHistory[]): Incident {
  const times = histories.flatMap(({ records }) => ofKind(records, 'ring').map(({ at }) => at));
  let last = incident.to - AFTER;
  for (const at of times.sort((a, b) => a - b)) if (at > last && at - last < QUIET) last = at;
  return { ...incident, to: last + AFTER };
}

/** The last record before the first restart of a node in an incident: that is when the node may have gone. */
export function beforeRestart({ records }: NodeHistory, { from, to }: Incident): HistoryRecord | undefined {
  const start = records.findIndex(({ kind, at }) => kind === 'start' && at >= from && at <= to);
  return records.slice(0, Math.max(0, start)).findLast(({ kind }) => kind !== 'node' && kind !== 'gap');
}

/** How far back a history has to go that tells the cause of the change with this ring, or of the last one. */
export function beginOfIncident(history: NodeHistory, ring?: string): number {
  const changes = changesOf(history);
  const near = incidentOf(changes, ring);
  if (near === undefined) return -Infinity;
  const incident = withAbsences(changes, near, ring);
  const begin = Math.min(incident.first.at, beforeRestart(history, incident)?.at ?? Infinity) - QUIET;
  // A node that has come may have gone before the part of the history that has been read.
  const known = new Set(
    changes.slice(0, Math.max(1, changes.indexOf(incident.first))).flatMap(({ members }) => members),
  );
  const isWhole = history.records.find(({ kind }) => kind !== 'node')?.kind === 'start';
  return isWhole || near.change.members.every((node) => known.has(node)) ? begin : -Infinity;
}

/** Have nodes only come? */
export function isGrowth({ left, joined }: Change): boolean {
  return left.length === 0 && joined.length > 0;
}

/**
 * The records of several nodes by the clock of the first. The members of a ring install it within milliseconds, which
 * tells how far their clocks are apart.
 */
export function alignClocks(own: NodeHistory, others: readonly NodeHistory[]): NodeHistory[] {
  const installed = new Map(ofKind(own.records, 'ring').map(({ ring, at }) => [ring, at]));
  const aligned = others.map((history): NodeHistory => {
    const shifts = history.records.map((record) =>
      record.kind === 'ring' && record.members.length > 1 && installed.has(record.ring)
        ? installed.get(record.ring)! - record.at
        : undefined,
    );
    // A clock may have been set while the daemon was down, so each life of the daemon has its own shift.
    let shift = shifts.find((each) => each !== undefined);
    if (shift === undefined) return history;
    const ahead = [...shifts];
    for (let i = ahead.length - 2; i >= 0; i--)
      if (history.records[i + 1]!.kind !== 'start') ahead[i] ??= ahead[i + 1];
    const records = history.records.map((record, i) => ({
      ...record,
      at: record.at + (shift = ahead[i] ?? shift!),
    }));
    return { ...history, records };
  });
  return [own, ...aligned];
}
