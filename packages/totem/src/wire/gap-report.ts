import { encodeMergeDetect, MERGE_DETECT_SIZE, type MergeDetect } from './merge-detect.js';

/** A merge detect for the receiver's own ring, which corosync ignores, followed by a mark and two u32. */
export const GAP_REPORT_SIZE = MERGE_DETECT_SIZE + 12;
const MARK = 0x31504147;

/** Reports whether a member has the message at a gap. It is sent outside the agreed order, which is stalled. */
export interface GapReport {
  /** All members have the messages up to this number, and not all have the next. */
  readonly stable: number;
  /** Whether the sender has the next one. */
  readonly has: boolean;
}

/** Writes the packet and returns its size. */
export function encodeGapReport(
  head: MergeDetect,
  report: GapReport,
  view: DataView,
  offset: number,
): number {
  const at = offset + encodeMergeDetect(head, view, offset);
  view.setUint32(at, MARK, true);
  view.setUint32(at + 4, report.stable, true);
  view.setUint32(at + 8, report.has ? 1 : 0, true);
  return GAP_REPORT_SIZE;
}

/** Returns undefined for an ordinary merge detect. */
export function decodeGapReport(view: DataView, offset: number, length: number): GapReport | undefined {
  const at = offset + MERGE_DETECT_SIZE;
  if (length < GAP_REPORT_SIZE || view.getUint32(at, true) !== MARK) return undefined;
  return { stable: view.getUint32(at + 4, true), has: view.getUint32(at + 8, true) !== 0 };
}
