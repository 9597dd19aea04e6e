import type { SlabPool } from '@coterie/contract';
import { PacketArena } from '../packets/packet-arena.js';
import { PacketRef, type PacketQueue } from '../packets/packet-queue.js';
import { MCAST_SIZE, setSafe } from '../wire/mcast.js';
import { PG_HEADER_SIZE } from './layout.js';

/**
 * The message of this node that a change of the ring has cut: some of its packets were sent before, and the others wait. Members
 * that have joined cannot read it. So the whole message is queued again, behind its old end and ahead of all later messages, and
 * everybody drops the first copy. The old end is sent nevertheless, because corosync nodes ignore a sender's messages while a
 * fragment is missing.
 */
export class CutMessage {
  /** The packets of the second copy, as long as the old end waits in front of them. */
  private copy = 0;
  private arena: PacketArena | undefined;
  private readonly packet = new PacketRef();

  /**
   * @param netMtu as for the packer
   * @param beginning returns the bytes of the message that this node has sent, and received like everybody
   */
  constructor(
    private readonly netMtu: number,
    private readonly pool: SlabPool,
    private readonly queue: PacketQueue,
    private readonly beginning: () => Uint8Array | undefined,
  ) {}

  /** The old end has been sent: the second copy is a message like any other now. */
  ended(): void {
    this.copy = 0;
  }

  /** A new ring has synchronised. @param again is the message to be sent again there? */
  ringChanged(again: (message: Uint8Array) => boolean): void {
    const beginning = this.beginning();
    if (beginning === undefined) return;
    const { message, packets } = this.joined(beginning);
    if (packets === 0) return;
    if (again(message)) {
      if (this.copy === 0) this.copy = this.add(message, packets);
    } else if (this.copy > 0) {
      this.queue.remove(packets, this.copy);
      this.copy = 0;
    }
  }

  /** The whole message, and the number of packets with the rest of it, which are the first of the queue. */
  private joined(beginning: Uint8Array): { message: Uint8Array; packets: number } {
    const parts = [beginning];
    for (let i = 0; this.queue.peek(i, this.packet); i++) {
      const { slab, offset } = this.packet;
      const header = offset + MCAST_SIZE;
      const [fragmented, continuation] = [slab!.view.getUint8(header + 4), slab!.view.getUint8(header + 5)];
      if (continuation === 0) break;
      const start = header + PG_HEADER_SIZE + 2 * slab!.view.getUint16(header + 6, true);
      parts.push(slab!.bytes.subarray(start, start + slab!.view.getUint16(header + PG_HEADER_SIZE, true)));
      if (fragmented === 0) return { message: Buffer.concat(parts), packets: i + 1 };
    }
    return { message: beginning, packets: 0 };
  }

  /** Queues the message behind `index` packets. Returns the number of its packets. */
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

/** The id of the `n`th fragment of a message; 0 for the beginning. */
function idOf(n: number): number {
  return n === 0 ? 0 : ((n - 1) % 255) + 1;
}
