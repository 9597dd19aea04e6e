import type { NodeId } from '@coterie/sdk';
import type { NodeHistory, HistoryRecord } from '@coterie/sdk/history';

/** A ring that took the place of another, as one of its members has seen it. Times are in milliseconds. */
export interface Change {
  readonly at: number;
  readonly ring: string;
  readonly members: readonly NodeId[];
  readonly left: readonly NodeId[];
  readonly joined: readonly NodeId[];
  /** Undefined: the node did not say. */
  readonly quorate: boolean | undefined;
}

/** In place of a ring: the node has left one, and still looks for the next. */
export const NONE = 'none';

/** Changes with less time between them belong to one incident: a node that comes back, or a ring that cannot settle. */
const QUIET = 30_000;
/** The longest time before a change in which its cause is looked for, and after it. */
const BEFORE = 60_000;
const AFTER = 10_000;

/** The changes in a history, oldest first. */
export function changesOf({ records }: Pick<NodeHistory, 'records'>): Change[] {
  const changes: Change[] = [];
  let quorate: boolean | undefined;
  for (const record of records) {
    if (record.kind === 'quorum') {
      quorate = record.quorate;
      const last = changes.at(-1);
      if (last !== undefined) changes[changes.length - 1] = { ...last, quorate };
    } else if (record.kind === 'ring') {
      const { at, ring, members, left, joined } = record;
      if (changes.at(-1)?.ring === NONE) changes.pop();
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
  let asked = target;
  if (ring === undefined) {
    asked = changes.findLastIndex((change, i) => i <= target && i >= first && !isGrowth(change));
    if (asked < 0) asked = target;
  }
  const change = changes[asked]!;
  return {
    change,
    changes: last - first + 1,
    first: changes[first]!,
    from: Math.max(changes[first]!.at - QUIET, change.at - BEFORE),
    to: Math.min(changes[last]!.at, change.at + BEFORE) + AFTER,
  };
}

/** How far back a history has to go that tells the cause of the change with this ring, or of the last one. */
export function beginOfIncident(history: NodeHistory, ring?: string): number {
  const incident = incidentOf(changesOf(history), ring);
  return incident === undefined ? -Infinity : Math.min(incident.from, incident.first.at - QUIET);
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
  const installed = new Map<string, number>();
  for (const record of own.records) if (isRing(record)) installed.set(record.ring, record.at);
  const aligned = others.map((history): NodeHistory => {
    const common = history.records.findLast(
      (record) => isRing(record) && record.members.length > 1 && installed.has(record.ring),
    );
    if (common === undefined || !isRing(common)) return history;
    const shift = installed.get(common.ring)! - common.at;
    return { ...history, records: history.records.map((record) => ({ ...record, at: record.at + shift })) };
  });
  return [own, ...aligned];
}

function isRing(record: HistoryRecord): record is HistoryRecord<'ring'> {
  return record.kind === 'ring';
}
