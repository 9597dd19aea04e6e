import { encodeMergeDetect, MERGE_DETECT_SIZE, MergeDetect } from './merge-detect.js';
import { readRingSequence, writeRingSequence } from './ring-id.js';

/** A merge detect of the receiver's own ring, with a mark, two u32 and a u64 behind it. */
export const DIRECT_ACK_SIZE = MERGE_DETECT_SIZE + 20;
const MARK = 0x314b4341;

/** Says how far a member is, without waiting for the token. */
export class DirectAck extends MergeDetect {
  /** The sender has delivered the messages up to this number. */
  delivered = 0;
  /** Its disk has the changes of this service up to `position`. 0: the packet says nothing about a disk. */
  service = 0;
  position = 0;
}

/** For a packet that `checkHeader` says is a merge detect. */
export function isDirectAck(view: DataView, offset: number, length: number): boolean {
  return length >= DIRECT_ACK_SIZE && view.getUint32(offset + MERGE_DETECT_SIZE, true) === MARK;
}

/** Reads the fields behind the merge detect. The position is -1 if it is no safe integer. */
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
