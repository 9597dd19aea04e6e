import type { NodeId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';

/** The size in bytes of the header that begins every packet. */
export const HEADER_SIZE = 13;

export const PacketType = {
  orfToken: 0,
  mcast: 1,
  mergeDetect: 2,
  join: 3,
  commitToken: 4,
  holdCancel: 5,
} as const;
export type PacketType = (typeof PacketType)[keyof typeof PacketType];

export { MAX_NODES } from '@coterie/contract';

const MAGIC = 0xc070;
const MAGIC_SWAPPED = 0x70c0;
const VERSION = 3;

/**
 * Returns the type of the packet of `length` bytes at `offset`, or the reason to ignore it. Packets of big-endian
 * senders are refused, because corosync does not convert all of what the layers above send.
 */
export function checkHeader(view: DataView, offset: number, length: number): PacketType | DropReason {
  if (length < HEADER_SIZE) return 'short';
  const magic = view.getUint16(offset, true);
  if (magic !== MAGIC) return magic === MAGIC_SWAPPED ? 'byte_order' : 'magic';
  if (view.getUint8(offset + 2) !== VERSION) return 'version';
  const type = view.getUint8(offset + 3);
  return type <= PacketType.holdCancel ? (type as PacketType) : 'type';
}

/** Returns the sender, or 0 in a LEAVE. */
export function headerNodeId(view: DataView, offset: number): NodeId {
  return view.getUint32(offset + 5, true);
}

/** @param encapsulated 0 except in an mcast */
export function writeHeader(
  view: DataView,
  offset: number,
  type: PacketType,
  encapsulated: number,
  nodeId: NodeId,
): void {
  view.setUint16(offset, MAGIC, true);
  view.setUint8(offset + 2, VERSION);
  view.setUint8(offset + 3, type);
  view.setUint8(offset + 4, encapsulated);
  view.setUint32(offset + 5, nodeId, true);
  // target_nodeid: no node reads it, and on udp and udpu corosync leaves garbage here.
  view.setUint32(offset + 9, 0, true);
}
