import type { NodeId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';
import { PacketType, headerNodeId, writeHeader } from './header.js';
import { RING_ID_SIZE, readRingSequence, writeRing } from './ring-id.js';

/** The maximum number of retransmission requests that a token carries (RETRANSMIT_ENTRIES_MAX). */
export const MAX_RTR = 30;

const FIXED_SIZE = 57;
const RTR_SIZE = RING_ID_SIZE + 4;
/** Longer datagrams are refused before anything else in them is read (CVE-2025-30472). */
const MAX_SIZE = 1500;

/** The token that orders the messages of the ring (orf_token). One instance is reused for all tokens. */
export class OrfToken {
  /** The node that forwarded it. */
  nodeId: NodeId = 0;
  /** The highest sequence number that has been assigned to a message. */
  seq = 0;
  /** Every node increments it, so that a new token differs from a retransmitted one. */
  tokenSeq = 0;
  /** Every member has all messages up to here ("all received up to"). */
  aru = 0;
  /** The member that has lowered `aru` because it lacks messages; 0 if none has. */
  aruAddr: NodeId = 0;
  representative: NodeId = 0;
  ringSequence = 0;
  /** The packets that wait in the send queues of all members. */
  backlog = 0;
  /** The packets that were sent during the last rotation. */
  fcc = 0;
  /** In recovery: 1 while a member still has messages of its old ring to send. */
  retransFlag = 0;
  /** The number of retransmission requests. They are the first entries of the three arrays below. */
  rtrCount = 0;
  readonly rtrRepresentative = new Uint32Array(MAX_RTR);
  readonly rtrRingSequence = new Float64Array(MAX_RTR);
  readonly rtrSeq = new Uint32Array(MAX_RTR);
}

/** The size in bytes of a token with this number of retransmission requests. */
export function orfTokenSize(rtrCount: number): number {
  return FIXED_SIZE + RTR_SIZE * rtrCount;
}

/** Decodes a token. If it returns a drop reason, the contents of `into` are undefined. */
export function decodeOrfToken(
  view: DataView,
  offset: number,
  length: number,
  into: OrfToken,
): DropReason | undefined {
  if (length < FIXED_SIZE) return 'token_short';
  if (length > MAX_SIZE) return 'token_long';
  const rtrCount = view.getUint32(offset + 53, true);
  if (rtrCount > MAX_RTR) return 'token_rtr_count';
  if (length < orfTokenSize(rtrCount)) return 'token_short';

  into.nodeId = headerNodeId(view, offset);
  into.seq = view.getUint32(offset + 13, true);
  into.tokenSeq = view.getUint32(offset + 17, true);
  into.aru = view.getUint32(offset + 21, true);
  into.aruAddr = view.getUint32(offset + 25, true);
  into.representative = view.getUint32(offset + 29, true);
  into.ringSequence = readRingSequence(view, offset + 33);
  into.backlog = view.getUint32(offset + 41, true);
  into.fcc = view.getUint32(offset + 45, true);
  into.retransFlag = view.getUint32(offset + 49, true);
  into.rtrCount = rtrCount;
  if (into.nodeId === 0) return 'node_id';
  if (into.ringSequence < 0) return 'ring_seq';

  for (let i = 0, at = offset + FIXED_SIZE; i < rtrCount; i++, at += RTR_SIZE) {
    const ringSequence = readRingSequence(view, at + 4);
    if (ringSequence < 0) return 'ring_seq';
    into.rtrRepresentative[i] = view.getUint32(at, true);
    into.rtrRingSequence[i] = ringSequence;
    into.rtrSeq[i] = view.getUint32(at + RING_ID_SIZE, true);
  }
  return undefined;
}

/** Writes the token and returns its size, at most `orfTokenSize(MAX_RTR)`. */
export function encodeOrfToken(token: OrfToken, view: DataView, offset: number): number {
  writeHeader(view, offset, PacketType.orfToken, 0, token.nodeId);
  view.setUint32(offset + 13, token.seq, true);
  view.setUint32(offset + 17, token.tokenSeq, true);
  view.setUint32(offset + 21, token.aru, true);
  view.setUint32(offset + 25, token.aruAddr, true);
  writeRing(view, offset + 29, token.representative, token.ringSequence);
  view.setUint32(offset + 41, token.backlog, true);
  view.setUint32(offset + 45, token.fcc, true);
  view.setUint32(offset + 49, token.retransFlag, true);
  view.setUint32(offset + 53, token.rtrCount, true);
  for (let i = 0, at = offset + FIXED_SIZE; i < token.rtrCount; i++, at += RTR_SIZE) {
    writeRing(view, at, token.rtrRepresentative[i]!, token.rtrRingSequence[i]!);
    view.setUint32(at + RING_ID_SIZE, token.rtrSeq[i]!, true);
  }
  return orfTokenSize(token.rtrCount);
}
