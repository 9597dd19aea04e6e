import type { NodeId, RingId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';
import { PacketType, checkHeader, headerNodeId, writeHeader } from './header.js';
import { readRingSequence, writeRing, writeRingId } from './ring-id.js';

/** The size in bytes of the header in front of the payload. */
export const MCAST_SIZE = 45;

/** The payload is a whole packet of an old ring, header included. Recovery sends such messages. */
export const MCAST_ENCAPSULATED = 1;
/** The payload is a packet of the process-group layer. */
export const MCAST_PLAIN = 2;

/** The offset of the flag for safe delivery. corosync writes this field, but never reads it. */
const GUARANTEE = 41;
const AGREED = 0;
const SAFE = 1;

/** The header of a message packet. One instance is reused for all packets. */
export class McastHeader {
  /** The node that originated the packet, even if another node retransmits it. */
  nodeId: NodeId = 0;
  systemFrom: NodeId = 0;
  seq = 0;
  /** Counts the packets of its sender. No node reads it. */
  thisSeqno = 0;
  representative: NodeId = 0;
  ringSequence = 0;
  encapsulated: typeof MCAST_PLAIN | typeof MCAST_ENCAPSULATED = MCAST_PLAIN;
  safe = false;
}

/**
 * Decodes the header of an mcast, whose payload is the rest of its `length` bytes. An encapsulated packet is a plain
 * mcast with a complete header, which can be decoded in turn. If it returns a drop reason, the contents of `into` are
 * undefined.
 */
export function decodeMcastHeader(
  view: DataView,
  offset: number,
  length: number,
  into: McastHeader,
): DropReason | undefined {
  if (length < MCAST_SIZE) return 'mcast_short';
  const encapsulated = view.getUint8(offset + 4);
  if (encapsulated !== MCAST_PLAIN && encapsulated !== MCAST_ENCAPSULATED) return 'mcast_encapsulated';
  if (encapsulated === MCAST_ENCAPSULATED && !isPlainMcast(view, offset + MCAST_SIZE, length - MCAST_SIZE)) {
    return 'mcast_inner';
  }

  into.nodeId = headerNodeId(view, offset);
  into.systemFrom = view.getUint32(offset + 13, true);
  into.seq = view.getUint32(offset + 17, true);
  into.thisSeqno = view.getUint32(offset + 21, true);
  into.representative = view.getUint32(offset + 25, true);
  into.ringSequence = readRingSequence(view, offset + 29);
  into.encapsulated = encapsulated;
  into.safe = wantsSafe(view, offset);
  if (into.nodeId === 0) return 'node_id';
  if (into.systemFrom !== into.nodeId) return 'mcast_sender';
  if (into.ringSequence < 0) return 'ring_seq';
  return undefined;
}

function isPlainMcast(view: DataView, offset: number, length: number): boolean {
  return (
    length >= MCAST_SIZE &&
    checkHeader(view, offset, length) === PacketType.mcast &&
    view.getUint8(offset + 4) === MCAST_PLAIN
  );
}

/** Writes the header in front of a payload and returns its size, {@link MCAST_SIZE}. */
export function encodeMcastHeader(header: McastHeader, view: DataView, offset: number): number {
  writeHeader(view, offset, PacketType.mcast, header.encapsulated, header.nodeId);
  view.setUint32(offset + 13, header.systemFrom, true);
  view.setUint32(offset + 17, header.seq, true);
  view.setUint32(offset + 21, header.thisSeqno, true);
  writeRing(view, offset + 25, header.representative, header.ringSequence);
  view.setUint32(offset + 37, 0, true); // node_id: unused in corosync 3
  setSafe(view, offset, header.safe);
  return MCAST_SIZE;
}

/** Returns whether the messages in this packet request safe delivery. */
export function wantsSafe(view: DataView, offset: number): boolean {
  return view.getUint32(offset + GUARANTEE, true) === SAFE;
}

/** Sets that flag in the reserved header, whose other fields are written when the packet is sent. */
export function setSafe(view: DataView, offset: number, safe: boolean): void {
  view.setUint32(offset + GUARANTEE, safe ? SAFE : AGREED, true);
}

/** Writes the sequence number into a packet that is about to be sent. */
export function setMcastSeq(
  view: DataView,
  offset: number,
  seq: number,
  thisSeqno: number,
  ring: RingId,
): void {
  view.setUint32(offset + 17, seq, true);
  view.setUint32(offset + 21, thisSeqno, true);
  writeRingId(view, offset + 25, ring);
}
