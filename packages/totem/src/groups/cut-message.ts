import type { SlabPool } from '@coterie/contract';
import { PacketArena } from '../packets/packet-arena.js';
import { PacketRef, type PacketQueue } from '../packets/packet-queue.js';
import { MCAST_SIZE, setSafe } from '../wire/mcast.js';
import { PG_HEADER_SIZE } from './layout.js';

/**
 * This node's message that a configuration change has cut: some fragments were sent on the old ring, and the rest are
 * still queued. New members cannot read it. So the whole message is queued again, after the remaining fragments and
 * before all later messages, and all members drop the first copy. The remaining fragments are still sent, because
 * corosync nodes ignore a sender's messages while a fragment is missing.
 */
export class CutMessage {
  /** The number of packets in the second copy, while the remaining fragments are queued before them. */
  private copy = 0;
  private arena: PacketArena | undefined;
  private readonly packet = new PacketRef();

  /**
   * @param netMtu as for the packer
   * @param beginning returns the part of the message that this node has already sent and delivered to itself
   */
  constructor(
    private readonly netMtu: number,
    private readonly pool: SlabPool,
    private readonly queue: PacketQueue,
    private readonly beginning: () => Uint8Array | undefined,
  ) {}

  /** Called when the remaining fragments have been sent. The second copy is now an ordinary message. */
  ended(): void {
    this.copy = 0;
  }

  /** Called when a new ring has synchronised. @param again returns whether the message must be sent again on it */
  ringChanged(again: (message: Uint8Array) => boolean): void {
    const beginning = this.beginning();
    if (beginning === undefined) return;
    const { message, packets } = this.joined(beginning);
    if (packets > 0 && this.copy === 0 && again(message)) this.copy = this.add(message, packets);
  }

  /**
   * Returns the whole message, and the number of packets at the head of the queue that contain its remaining fragments.
   */
  private joined(beginning: Uint8Array): { message: Uint8Array; packets: number } {
    const parts = [beginning];
    for (let i = 0; this.queue.peek(i, this.packet); i++) {
      const { slab, offset } = this.packet;
      const header = offset + MCAST_SIZE;
      const fragmented = slab!.view.getUint8(header + 4);
      const continuation = slab!.view.getUint8(header + 5);
      if (continuation === 0) break;
      const start = header + PG_HEADER_SIZE + 2 * slab!.view.getUint16(header + 6, true);
      parts.push(slab!.bytes.subarray(start, start + slab!.view.getUint16(header + PG_HEADER_SIZE, true)));
      if (fragmented === 0) return { message: Buffer.concat(parts), packets: i + 1 };
    }
    return { message: beginning, packets: 0 };
  }

  /** Queues the message after `index` packets. Returns its number of packets. */
  private add(message: Uint8Array, index: number): number {
    const arena = (this.arena ??= new PacketArena(this.pool));
    const capacity = this.netMtu - PG_HEADER_SIZE - 2;
    const packets: PacketRef[] = [];
    for (let at = 0; at < message.length; at += capacity) {
      const part = message.subarray(at, at + capacity);
      const next = at + capacity < message.length ? idOf(packets.length + 1) : 0;
      packets.push(packetOf(arena, part, idOf(packets.length), next));
    }
    if (this.queue.insert(index, packets)) return packets.length;
    for (const { slab } of packets) slab!.release();
    return 0;
  }
}

function packetOf(arena: PacketArena, part: Uint8Array, continuation: number, fragmented: number): PacketRef {
  const packet = new PacketRef();
  packet.length = MCAST_SIZE + PG_HEADER_SIZE + 2 + part.length;
  arena.reserve(packet.length);
  const { slab, offset } = arena;
  const header = offset + MCAST_SIZE;
  // Only messages of `complete` groups are sent again, and their receivers decide about safe delivery.
  setSafe(slab.view, offset, false);
  slab.view.setUint32(header, 0, true);
  slab.view.setUint8(header + 4, fragmented);
  slab.view.setUint8(header + 5, continuation);
  slab.view.setUint16(header + 6, 1, true);
  slab.view.setUint16(header + PG_HEADER_SIZE, part.length, true);
  slab.bytes.set(part, header + PG_HEADER_SIZE + 2);
  slab.retain();
  packet.slab = slab;
  packet.offset = offset;
  return packet;
}

/** Returns the id of the `n`th fragment of a message, or 0 for the first. */
function idOf(n: number): number {
  return n === 0 ? 0 : ((n - 1) % 255) + 1;
}
