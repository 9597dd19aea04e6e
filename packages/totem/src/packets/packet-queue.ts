import type { Slab } from '@coterie/contract';

/** A reusable reference to a packet: `length` bytes at `offset` of a slab. */
export class PacketRef {
  slab: Slab | undefined;
  offset = 0;
  length = 0;
}

/** The initial number of slots, unless the capacity is smaller. */
const INITIAL_SLOTS = 256;

/** Packets that wait to be sent, first in, first out. Each holds one reference to its slab. */
export class PacketQueue {
  /** The maximum number of packets, and the number of allocated slots. */
  private readonly maxSlots: number;
  private slots: number;
  private slabs: (Slab | undefined)[];
  private offsets: Uint32Array;
  private lengths: Uint32Array;
  private head = 0;
  private count = 0;

  /** @param spare the number of packets that are accepted beyond the capacity, because they cannot wait */
  constructor(
    readonly capacity: number,
    spare = 0,
  ) {
    this.maxSlots = capacity + spare;
    this.slots = Math.min(this.maxSlots, INITIAL_SLOTS);
    this.slabs = new Array<Slab | undefined>(this.slots).fill(undefined);
    this.offsets = new Uint32Array(this.slots);
    this.lengths = new Uint32Array(this.slots);
  }

  get length(): number {
    return this.count;
  }

  /**
   * Takes over one reference to the slab. Returns false if the queue is full, and the caller then keeps the reference.
   */
  push(slab: Slab, offset: number, length: number): boolean {
    if (this.count === this.slots && !this.grow()) return false;
    const tail = (this.head + this.count) % this.slots;
    this.slabs[tail] = slab;
    this.offsets[tail] = offset;
    this.lengths[tail] = length;
    this.count++;
    return true;
  }

  /** Moves the oldest packet and its slab reference into `into`. Returns false if the queue is empty. */
  shift(into: PacketRef): boolean {
    if (this.count === 0) return false;
    into.slab = this.slabs[this.head];
    into.offset = this.offsets[this.head]!;
    into.length = this.lengths[this.head]!;
    this.slabs[this.head] = undefined;
    this.head = (this.head + 1) % this.slots;
    this.count--;
    return true;
  }

  /** Reads the packet at `index` without removing it. Returns false if there is none. */
  peek(index: number, into: PacketRef): boolean {
    if (index >= this.count) return false;
    const at = (this.head + index) % this.slots;
    into.slab = this.slabs[at];
    into.offset = this.offsets[at]!;
    into.length = this.lengths[at]!;
    return true;
  }

  /**
   * Replaces the head of the packet at `index` by the separate packet `first`, so that the rest begins at `offset` of
   * its slab. The queue takes over the reference of `first`. Returns false and changes nothing if the queue is full.
   */
  split(index: number, first: PacketRef, offset: number): boolean {
    if (!this.insert(index, [first])) return false;
    const rest = (this.head + index + 1) % this.slots;
    this.lengths[rest] = this.offsets[rest]! + this.lengths[rest]! - offset;
    this.offsets[rest] = offset;
    return true;
  }

  /** Inserts packets at `index`, and takes over their references. Returns false and changes nothing unless all fit. */
  insert(index: number, packets: readonly PacketRef[]): boolean {
    while (this.count + packets.length > this.slots) if (!this.grow()) return false;
    this.head = (this.head + this.slots - packets.length) % this.slots;
    this.count += packets.length;
    for (let i = 0; i < index; i++) this.move(i + packets.length, i);
    packets.forEach(({ slab, offset, length }, i) => {
      const at = (this.head + index + i) % this.slots;
      this.slabs[at] = slab;
      this.offsets[at] = offset;
      this.lengths[at] = length;
    });
    return true;
  }

  /** Allocates more slots. Returns false if the queue has reached its maximum. */
  private grow(): boolean {
    if (this.slots === this.maxSlots) return false;
    const { slabs, offsets, lengths, slots, head } = this;
    this.slots = Math.min(this.maxSlots, 2 * slots);
    this.slabs = new Array<Slab | undefined>(this.slots).fill(undefined);
    this.offsets = new Uint32Array(this.slots);
    this.lengths = new Uint32Array(this.slots);
    for (let i = 0; i < this.count; i++) {
      const from = (head + i) % slots;
      this.slabs[i] = slabs[from];
      this.offsets[i] = offsets[from]!;
      this.lengths[i] = lengths[from]!;
    }
    this.head = 0;
    return true;
  }

  private move(from: number, to: number): void {
    const source = (this.head + from) % this.slots;
    const target = (this.head + to) % this.slots;
    this.slabs[target] = this.slabs[source];
    this.offsets[target] = this.offsets[source]!;
    this.lengths[target] = this.lengths[source]!;
  }

  /** Drops every packet. */
  clear(): void {
    for (; this.count > 0; this.count--) {
      this.slabs[this.head]!.release();
      this.slabs[this.head] = undefined;
      this.head = (this.head + 1) % this.slots;
    }
  }
}
