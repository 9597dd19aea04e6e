import type { HistoryRecord, NodeHistory } from '@coterie/sdk/history';
import { ofKind } from './records.js';

/** A history up to the end of one run of its daemon. */
export interface Life {
  readonly own: NodeHistory;
  /** When the daemon started, and the last moment before it ended. These are infinite if no record shows them. */
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the life of a daemon that includes this time. Its end and the next start are a later incident, which must not
 * change the verdict on an earlier one.
 * @param others the histories of other nodes, by the clock of `own`
 */
export function lifeAt(time: number, own: NodeHistory, others: readonly NodeHistory[]): Life {
  const next = own.records.findIndex(({ kind, at }) => kind === 'start' && at > time);
  const records = next < 0 ? own.records : own.records.slice(0, next);
  const from = ofKind(records, 'start').at(-1)?.at ?? -Infinity;
  if (next < 0) return { own, from, to: Infinity };
  const last = records.findLast(({ kind }) => kind === 'ring' || kind === 'left');
  // The others notice the end by a leave message, or leave a ring that the daemon has never left.
  const showsEnd = (record: HistoryRecord): boolean =>
    record.kind === 'goodbye'
      ? record.from === own.node
      : record.kind === 'left' && last?.kind === 'ring' && record.ring === last.ring;
  const ends = [
    own.records[next]!,
    ...ofKind(records, 'end'),
    ...others.flatMap((other) => other.records.filter(showsEnd)),
  ];
  const to = Math.min(...ends.map(({ at }) => at).filter((at) => at > time)) - 1;
  return { own: { ...own, records }, from, to };
}
