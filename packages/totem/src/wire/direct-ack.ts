import { encodeMergeDetect, MERGE_DETECT_SIZE, MergeDetect } from './merge-detect.js';
import { readRingSequence, writeRingSequence } from './ring-id.js';

/** A merge detect for the receiver's own ring, followed by a mark, two u32 and a u64. */
export const DIRECT_ACK_SIZE = MERGE_DETECT_SIZE + 20;
const MARK = 0x314b4341;

/** Reports a member's progress without waiting for the token. */
export class DirectAck extends MergeDetect {
  /** The sender has delivered the messages up to this number. */
  delivered = 0;
  /** The service whose changes up to `position` are on the sender's disk, or 0 if the packet has no disk report. */
  service = 0;
  position = 0;
}

/** Returns whether a merge detect is a direct acknowledgement. */
export function isDirectAck(view: DataView, offset: number, length: number): boolean {
  return length >= DIRECT_ACK_SIZE && view.getUint32(offset + MERGE_DETECT_SIZE, true) === MARK;
}

/** Reads the fields after the merge detect. The position is -1 if it is not a safe integer. */
export function decodeDirectAck(view: DataView, offset: number, into: DirectAck): void {
  const at = offset + MERGE_DETECT_SIZE;
  into.delivered = view.getUint32(at + 4, true);
  into.service = view.getUint32(at + 8, true);
  into.position = readRingSequence(view, at + 12);
}

/** Writes the packet and returns its size. */
export function encodeDirectAck(ack: DirectAck, view: DataView, offset: number): number {
  const at = offset + encodeMergeDetect(ack, view, offset);
  view.setUint32(at, MARK, true);
  view.setUint32(at + 4, ack.delivered, true);
  view.setUint32(at + 8, ack.service, true);
  writeRingSequence(view, at + 12, ack.position);
  return DIRECT_ACK_SIZE;
}
