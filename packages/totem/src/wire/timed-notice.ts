import type { NodeId } from '@coterie/contract';
import { encodeNotice, Notice, NOTICE_SIZE, noticeOf } from './notice.js';

export const TIMED_NOTICE_SIZE = NOTICE_SIZE + 12;

/** A `renewal` or a `grant`. `askedAt` is when the renewal was sent, on its sender's clock. A grant lasts `milliseconds`. */
export type LeaseNotice = { readonly askedAt: number; readonly milliseconds: number };
/** A `reservation` or a `deferral`, which concerns the ring `sequence` and applies for `milliseconds`. */
export type DiskNotice = { readonly sequence: number; readonly milliseconds: number };
export type TimedNotice = LeaseNotice | DiskNotice;

/** Returns undefined for a malformed packet. */
export function decodeTimedNotice(view: DataView, offset: number, length: number): TimedNotice | undefined {
  if (length < TIMED_NOTICE_SIZE) return undefined;
  const value = view.getFloat64(offset + NOTICE_SIZE, true);
  if (!Number.isFinite(value)) return undefined;
  const milliseconds = view.getUint32(offset + NOTICE_SIZE + 8, true);
  const notice = noticeOf(view, offset, length);
  const isOfLease = notice === Notice.renewal || notice === Notice.grant;
  return isOfLease ? { askedAt: value, milliseconds } : { sequence: value, milliseconds };
}

export function encodeTimedNotice(
  notice: Notice,
  from: NodeId,
  fields: TimedNotice,
  view: DataView,
  offset: number,
): number {
  encodeNotice(notice, from, view, offset);
  view.setFloat64(offset + NOTICE_SIZE, 'askedAt' in fields ? fields.askedAt : fields.sequence, true);
  view.setUint32(offset + NOTICE_SIZE + 8, fields.milliseconds, true);
  return TIMED_NOTICE_SIZE;
}
