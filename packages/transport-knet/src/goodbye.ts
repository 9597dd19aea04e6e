import type { NodeId } from '@coterie/sdk';
import { Compressed } from './compression.js';
import type { Keys } from './keys.js';
import { MAX_OVERHEAD_BYTES } from './outbox.js';
import { DATA_HEADER, writeDataHeader } from './packet.js';
import { Packets } from './packet-list.js';

/**
 * The number of the last frame before a crash cannot be known in advance. Of two numbers that are half the range apart,
 * one lies outside every receiver's duplicate window. Both are far from the first frames of the next daemon.
 */
const NUMBERS = [0x4000, 0xc000] as const;

/**
 * The datagrams that carry a packet of the ring to all members at any later time. Each is sealed now, with an IV of its
 * own.
 */
export function sealGoodbye(ownId: NodeId, packet: Uint8Array, keys: Keys): Uint8Array[] {
  const size = DATA_HEADER + packet.length;
  const clear = new Uint8Array(NUMBERS.length * size);
  const packets = new Packets();
  NUMBERS.forEach((number, i) => {
    writeDataHeader(clear, i * size, ownId, number, Compressed.no, true, 1, 0);
    clear.set(packet, i * size + DATA_HEADER);
    packets.add(i * size, size);
  });
  if (!keys.sealed) return split(clear, packets);
  const bytes = new Uint8Array(NUMBERS.length * (size + MAX_OVERHEAD_BYTES));
  const sealed = new Packets();
  keys.seal(clear, packets, bytes, sealed);
  return split(bytes, sealed);
}

function split(bytes: Uint8Array, { count, offsets, lengths }: Packets): Uint8Array[] {
  return Array.from({ length: count }, (_, i) => bytes.subarray(offsets[i], offsets[i]! + lengths[i]!));
}
