/**
 * Fragments of packets that are too long for a path (docs/internals/protocol.md). IP cannot do this: it fragments only at a known
 * MTU, and the ring cannot, because a message keeps its size once it has a number. A fragment looks like a hold cancel
 * for no ring, which corosync ignores.
 */
import { type NodeId, type PacketBatch, type Slab, SlabPool } from '@coterie/sdk';
import type { Family } from '@coterie/sdk/transport';
import { hasType, PacketType, readU32, SENDER, SIGNATURE, TYPE } from './totem-packet.js';

/** The size in bytes of a UDP payload that every path carries: an MTU of 576 or 1280. */
export const FRAGMENT_SIZE: Readonly<Record<Family, number>> = { 4: 548, 6: 1232 };

const Field = { representative: 13, number: 25, length: 27, position: 29 } as const;
const HEADER = 31;
const MAX_PACKET_BYTES = 65_535;
const SLAB_SIZE = 128 * 1024;

/** A bump allocator for packets. */
class Arena {
  private readonly pool = new SlabPool(SLAB_SIZE, 2);
  private current: Slab | undefined;
  private position = SLAB_SIZE;

  /** The slab of the last {@link reserve}. */
  get slab(): Slab {
    return this.current!;
  }

  reserve(length: number): number {
    if (this.position + length > SLAB_SIZE) {
      this.current?.release();
      this.current = this.pool.take();
      this.position = 0;
    }
    this.position += length;
    return this.position - length;
  }
}

export class Fragmenter {
  private readonly arena = new Arena();
  private number = 0;

  /** @param send queues a fragment, and retains its slab */
  constructor(
    private readonly ownId: NodeId,
    private readonly size: number,
    private readonly send: (slab: Slab, offset: number, length: number) => void,
  ) {}

  /** Sends the fragments of a packet. Does nothing if the packet is as short as a fragment. */
  cut(bytes: Uint8Array, offset: number, length: number): void {
    if (length <= this.size) return;
    this.number = (this.number + 1) & 0xffff;
    const room = this.size - HEADER;
    for (let position = 0; position < length; position += room) {
      const part = Math.min(room, length - position);
      const at = this.arena.reserve(HEADER + part);
      const { slab } = this.arena;
      slab.bytes.fill(0, at, at + HEADER).set(SIGNATURE, at);
      slab.bytes[at + TYPE] = PacketType.holdCancel;
      slab.view.setUint32(at + SENDER, this.ownId, true);
      slab.view.setUint16(at + Field.number, this.number, true);
      slab.view.setUint16(at + Field.length, length, true);
      slab.view.setUint16(at + Field.position, position, true);
      slab.bytes.set(bytes.subarray(offset + position, offset + position + part), at + HEADER);
      this.send(slab, at, HEADER + part);
    }
  }
}

interface Partial {
  number: number;
  length: number;
  filled: number;
  readonly bytes: Uint8Array;
}

/** Joins fragments that arrive in order. It keeps one packet for each member; the ring retransmits what is lost. */
export class Reassembler {
  private readonly arena = new Arena();
  private readonly partials = new Map<NodeId, Partial>();
  private readonly offsets = new Uint32Array(1);
  private readonly lengths = new Uint32Array(1);
  private readonly senders = new Uint32Array(1);

  constructor(
    private readonly isMember: (node: NodeId) => boolean,
    private readonly deliver: (batch: PacketBatch) => void,
    private readonly drop: () => void,
    private readonly completed?: () => void,
  ) {}

  /**
   * Delivers the packets that the fragments of a batch complete, and then its other packets. It changes the arrays of
   * the batch.
   */
  receive(batch: PacketBatch): void {
    const { slab, count, offsets, lengths, senders } = batch;
    let kept = 0;
    for (let i = 0; i < count; i++) {
      if (isFragment(slab.bytes, offsets[i]!, lengths[i]!)) {
        this.take(slab, offsets[i]!, lengths[i]!, senders?.[i] ?? 0);
      } else if (kept++ !== i) {
        offsets[kept - 1] = offsets[i]!;
        lengths[kept - 1] = lengths[i]!;
        if (senders) senders[kept - 1] = senders[i]!;
      }
    }
    if (kept > 0) this.deliver(kept === count ? batch : { ...batch, count: kept });
  }

  /** @param source the node with the fragment's source address; 0 if unknown */
  private take({ bytes, view }: Slab, offset: number, size: number, source: NodeId): void {
    const sender = readU32(bytes, offset + SENDER);
    const partial = source === 0 || source === sender ? this.partialOf(sender) : undefined;
    if (partial === undefined) return this.drop();
    const number = view.getUint16(offset + Field.number, true);
    const length = view.getUint16(offset + Field.length, true);
    const position = view.getUint16(offset + Field.position, true);
    if (position === 0) {
      partial.number = number;
      partial.length = length;
      partial.filled = 0;
    }
    const end = position + size - HEADER;
    const follows = number === partial.number && length === partial.length && position === partial.filled;
    if (!follows || end > length) return this.drop();
    partial.bytes.set(bytes.subarray(offset + HEADER, offset + size), position);
    partial.filled = end;
    if (end < length) return;
    this.completed?.();
    const { arena, offsets, lengths, senders } = this;
    offsets[0] = arena.reserve(length);
    lengths[0] = length;
    senders[0] = source;
    arena.slab.bytes.set(partial.bytes.subarray(0, length), offsets[0]);
    this.deliver({ slab: arena.slab, count: 1, offsets, lengths, senders });
  }

  private partialOf(node: NodeId): Partial | undefined {
    if (!this.partials.has(node) && this.isMember(node))
      this.partials.set(node, { number: 0, length: 0, filled: 0, bytes: new Uint8Array(MAX_PACKET_BYTES) });
    return this.partials.get(node);
  }
}

function isFragment(bytes: Uint8Array, offset: number, length: number): boolean {
  return (
    length > HEADER &&
    hasType(bytes, offset, PacketType.holdCancel) &&
    readU32(bytes, offset + Field.representative) === 0
  );
}
