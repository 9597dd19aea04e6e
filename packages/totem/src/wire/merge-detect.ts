import type { NodeId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';
import { PacketType, headerNodeId, writeHeader } from './header.js';
import { readRingSequence, writeRing } from './ring-id.js';

export const MERGE_DETECT_SIZE = 29;

/** The representative of an idle ring sends this, so that other rings notice it (memb_merge_detect). */
export class MergeDetect {
  nodeId: NodeId = 0;
  systemFrom: NodeId = 0;
  representative: NodeId = 0;
  ringSequence = 0;
}

/** Decodes a merge detect. If it returns a drop reason, the contents of `into` are undefined. */
export function decodeMergeDetect(
  view: DataView,
  offset: number,
  length: number,
  into: MergeDetect,
): DropReason | undefined {
  if (length < MERGE_DETECT_SIZE) return 'merge_detect_short';
  into.nodeId = headerNodeId(view, offset);
  into.systemFrom = view.getUint32(offset + 13, true);
  into.representative = view.getUint32(offset + 17, true);
  into.ringSequence = readRingSequence(view, offset + 21);
  if (into.nodeId === 0) return 'node_id';
  if (into.systemFrom !== into.nodeId) return 'merge_detect_sender';
  if (into.ringSequence < 0) return 'ring_seq';
  return undefined;
}

/** Writes the packet and returns its size, {@link MERGE_DETECT_SIZE}. */
export function encodeMergeDetect(packet: MergeDetect, view: DataView, offset: number): number {
  writeHeader(view, offset, PacketType.mergeDetect, 0, packet.nodeId);
  view.setUint32(offset + 13, packet.systemFrom, true);
  writeRing(view, offset + 17, packet.representative, packet.ringSequence);
  return MERGE_DETECT_SIZE;
}
