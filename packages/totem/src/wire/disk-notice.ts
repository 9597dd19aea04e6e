import type { NodeId } from '@coterie/contract';
import { encodeHoldCancel, HOLD_CANCEL_SIZE } from './hold-cancel.js';

/**
 * Reports that the sender's disk hangs. It is a hold cancel for ring sequence 0, followed by a mark. No ring has that
 * sequence, so corosync ignores the packet.
 */
export const DISK_NOTICE_SIZE = HOLD_CANCEL_SIZE + 4;
/** The letters `Disk`. */
const MARK = 0x6b736944;

/** Returns whether a hold cancel is a disk notice. */
export function isDiskNotice(view: DataView, offset: number, length: number): boolean {
  return length >= DISK_NOTICE_SIZE && view.getUint32(offset + HOLD_CANCEL_SIZE, true) === MARK;
}

/** Writes the packet and returns its size. */
export function encodeDiskNotice(nodeId: NodeId, view: DataView, offset: number): number {
  encodeHoldCancel({ nodeId, representative: nodeId, ringSequence: 0 }, view, offset);
  view.setUint32(offset + HOLD_CANCEL_SIZE, MARK, true);
  return DISK_NOTICE_SIZE;
}
