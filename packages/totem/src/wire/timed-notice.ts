import type { NodeId } from '@coterie/contract';
import { encodeNotice, NOTICE_SIZE, type Notice } from './notice.js';

export const TIMED_NOTICE_SIZE = NOTICE_SIZE + 12;

/** The fields of the notices `renewal`, `grant`, `reservation` and `deferral`. */
export interface TimedNotice {
  /** The time of a renewal on its sender's clock, or a ring sequence. */
  readonly value: number;
  /** For how long the notice holds. */
  readonly milliseconds: number;
}

/** Returns undefined for a malformed packet. */
export function decodeTimedNotice(view: DataView, offset: number, length: number): TimedNotice | undefined {
  if (length < TIMED_NOTICE_SIZE) return undefined;
  const value = view.getFloat64(offset + NOTICE_SIZE, true);
  if (!Number.isFinite(value)) return undefined;
  return { value, milliseconds: view.getUint32(offset + NOTICE_SIZE + 8, true) };
}

export function encodeTimedNotice(
  notice: Notice,
  from: NodeId,
  { value, milliseconds }: TimedNotice,
  view: DataView,
  offset: number,
): number {
  encodeNotice(notice, from, view, offset);
  view.setFloat64(offset + NOTICE_SIZE, value, true);
  view.setUint32(offset + NOTICE_SIZE + 8, milliseconds, true);
  return TIMED_NOTICE_SIZE;
}
