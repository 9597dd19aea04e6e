import type { Slab } from '@coterie/contract';

/** A packet: `length` bytes at `offset` of a slab. One object is made once and filled again and again. */
export class PacketRef {
  slab: Slab | undefined;
  offset = 0;
  length = 0;
}

/** The places that a queue has at first, unless its capacity is smaller. */
const FIRST_PLACES = 256;

/** Packets that wait to be sent, first in, first out. Each holds one reference to its slab. */
export class PacketQueue {
  /** The most packets that the queue takes, and the number for which it has places now. */
  private readonly most: number;
  private places: number;
  private slabs: (Slab | undefined)[];
  private offsets: Uint32Array;
  private lengths: Uint32Array;
  private head = 0;
  private count = 0;

  /** @param spare packets that the queue takes beyond its capacity, because they cannot wait */
  constructor(
    readonly capacity: number,
    spare = 0,
  ) {
    this.most = capacity + spare;
    this.places = Math.min(this.most, FIRST_PLACES);
    this.slabs = new Array<Slab | undefined>(this.places).fill(undefined);
    this.offsets = new Uint32Array(this.places);
    this.lengths = new Uint32Array(this.places);
  }

  get length(): number {
    return this.count;
  }

  /** Takes over one reference to the slab. False if the queue is full; then the caller keeps the reference. */
  push(slab: Slab, offset: number, length: number): boolean {
    if (this.count === this.places && !this.grow()) return false;
    const tail = (this.head + this.count) % this.places;
    this.slabs[tail] = slab;
    this.offsets[tail] = offset;
    this.lengths[tail] = length;
    this.count++;
    return true;
  }

  /** Moves the oldest packet, and the reference to its slab, into `into`. False if the queue is empty. */
  shift(into: PacketRef): boolean {
    if (this.count === 0) return false;
    into.slab = this.slabs[this.head];
    into.offset = this.offsets[this.head]!;
    into.length = this.lengths[this.head]!;
    this.slabs[this.head] = undefined;
    this.head = (this.head + 1) % this.places;
    this.count--;
    return true;
  }

  /** Reads the packet behind `index` others. The queue keeps the packet and its reference. False if there is none. */
  peek(index: number, into: PacketRef): boolean {
    if (index >= this.count) return false;
    const at = (this.head + index) % this.places;
    into.slab = this.slabs[at];
    into.offset = this.offsets[at]!;
    into.length = this.lengths[at]!;
    return true;
  }

  /**
   * Cuts the first bytes off the packet behind `index` others, so that it begins at `offset` of its slab, and puts the packet
   * `first` in front of it. The queue takes over the reference of `first`. False if the queue is full; then nothing changes.
   */
  split(index: number, first: PacketRef, offset: number): boolean {
    if (!this.insert(index, [first])) return false;
    const rest = (this.head + index + 1) % this.places;
    this.lengths[rest] = this.offsets[rest]! + this.lengths[rest]! - offset;
    this.offsets[rest] = offset;
    return true;
  }

  /**
   * Puts packets behind the first `index` ones. The queue takes over their references. False if it has no room for all of them;
   * then nothing changes.
   */
  insert(index: number, packets: readonly PacketRef[]): boolean {
    while (this.count + packets.length > this.places) if (!this.grow()) return false;
    this.head = (this.head + this.places - packets.length) % this.places;
    this.count += packets.length;
    for (let i = 0; i < index; i++) this.move(i + packets.length, i);
    packets.forEach(({ slab, offset, length }, i) => {
      const at = (this.head + index + i) % this.places;
      this.slabs[at] = slab;
      this.offsets[at] = offset;
      this.lengths[at] = length;
    });
    return true;
  }

  /** Drops `count` packets behind the first `index` ones. */
  remove(index: number, count: number): void {
    for (let i = 0; i < count; i++) this.slabs[(this.head + index + i) % this.places]!.release();
    for (let i = index - 1; i >= 0; i--) this.move(i, i + count);
    for (let i = 0; i < count; i++) this.slabs[(this.head + i) % this.places] = undefined;
    this.head = (this.head + count) % this.places;
    this.count -= count;
  }

  /** Adds places. False if the queue has all that it may have. */
  private grow(): boolean {
    if (this.places === this.most) return false;
    const { slabs, offsets, lengths, places, head } = this;
    this.places = Math.min(this.most, 2 * places);
    this.slabs = new Array<Slab | undefined>(this.places).fill(undefined);
    this.offsets = new Uint32Array(this.places);
    this.lengths = new Uint32Array(this.places);
    for (let i = 0; i < this.count; i++) {
      const from = (head + i) % places;
      this.slabs[i] = slabs[from];
      this.offsets[i] = offsets[from]!;
      this.lengths[i] = lengths[from]!;
    }
    this.head = 0;
    return true;
  }

  private move(from: number, to: number): void {
    const [source, target] = [(this.head + from) % this.places, (this.head + to) % this.places];
    this.slabs[target] = this.slabs[source];
    this.offsets[target] = this.offsets[source]!;
    this.lengths[target] = this.lengths[source]!;
  }

  /** Drops every packet. */
  clear(): void {
    while (this.count > 0) {
      this.slabs[this.head]!.release();
      this.slabs[this.head] = undefined;
      this.head = (this.head + 1) % this.places;
      this.count--;
    }
  }
}
