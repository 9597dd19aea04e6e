import { encodeMergeDetect, MERGE_DETECT_SIZE, type MergeDetect } from './merge-detect.js';

/** A merge detect of the receiver's own ring, which corosync ignores, with a mark and two u32 behind it. */
export const GAP_REPORT_SIZE = MERGE_DETECT_SIZE + 12;
const MARK = 0x31504147;

/** Says on which side of a gap in the order a member is. It travels outside the order, which is stuck. */
export interface GapReport {
  /** All members have the messages up to this number, and not all have the next. */
  readonly stable: number;
  /** The sender has the next one. */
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
