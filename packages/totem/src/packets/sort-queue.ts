import type { Slab } from '@coterie/contract';
import type { PacketRef } from './packet-queue.js';
import { seqLt } from '../wire/sequence.js';

/**
 * The maximum number of messages that are kept for retransmission (QUEUE_RTR_ITEMS_SIZE_MAX). It is a power of two, so
 * it divides the sequence space.
 */
export const SORT_QUEUE_SIZE = 16384;

/** The initial number of slots. A ring whose members keep up needs few, and those stay in the CPU's cache. */
const INITIAL_SLOTS = 256;

/**
 * The packets of one ring by sequence number. Its window of {@link SORT_QUEUE_SIZE} numbers begins after the last
 * released one. The queue holds one reference to the slab of each packet.
 */
export class SortQueue {
  /** The number of allocated slots: a power of two, up to the window size. */
  private slots = INITIAL_SLOTS;
  private slabs = new Array<Slab | undefined>(INITIAL_SLOTS).fill(undefined);
  private offsets = new Uint32Array(INITIAL_SLOTS);
  private lengths = new Uint32Array(INITIAL_SLOTS);
  private misses = new Uint32Array(INITIAL_SLOTS);
  /** For each packet, the token visit at which this node last retransmitted it. */
  private resentAt = new Uint32Array(INITIAL_SLOTS);
  /** The lowest sequence number of the window, and the one after the highest packet. */
  private head: number;
  private end: number;

  /** @param released the sequence number just before the window */
  constructor(released = 0) {
    this.head = this.end = (released + 1) >>> 0;
  }

  /** All packets up to and including this number have been released. */
  get released(): number {
    return (this.head - 1) >>> 0;
  }

  /** Returns whether the number is in the window: neither released nor too high. */
  inWindow(seq: number): boolean {
    return (seq - this.head) >>> 0 < SORT_QUEUE_SIZE;
  }

  has(seq: number): boolean {
    return this.hasSlot(seq) && this.slabs[this.place(seq)] !== undefined;
  }

  /** Adds a packet and takes over one reference to its slab. The number has to be {@link inWindow} and free. */
  add(seq: number, slab: Slab, offset: number, length: number): void {
    if (!this.hasSlot(seq)) this.grow(seq);
    const at = this.place(seq);
    this.slabs[at] = slab;
    this.offsets[at] = offset;
    this.lengths[at] = length;
    this.misses[at] = 0;
    if (!seqLt(seq, this.end)) this.end = (seq + 1) >>> 0;
  }

  /** Reads a packet without removing it. Returns false if the packet is missing. */
  get(seq: number, into: PacketRef): boolean {
    if (!this.hasSlot(seq)) return false;
    const at = this.place(seq);
    const slab = this.slabs[at];
    if (slab === undefined) return false;
    into.slab = slab;
    into.offset = this.offsets[at]!;
    into.length = this.lengths[at]!;
    return true;
  }

  /**
   * Counts a token visit at which `seq` was missing, and returns how many there have been. The number has to be
   * {@link inWindow}.
   */
  miss(seq: number): number {
    if (!this.hasSlot(seq)) this.grow(seq);
    return ++this.misses[this.place(seq)]!;
  }

  /** Records a retransmission at this token visit. Returns false if there was one at the previous visit too. */
  resend(seq: number, visit: number): boolean {
    const at = this.place(seq);
    if (this.resentAt[at] === (visit - 1) >>> 0) return false;
    this.resentAt[at] = visit;
    return true;
  }

  /** Frees all packets up to and including `seq`. */
  release(seq: number): void {
    if (!this.inWindow(seq)) return;
    while (!seqLt(seq, this.head)) {
      const at = this.place(this.head);
      this.slabs[at]?.release();
      this.slabs[at] = undefined;
      this.misses[at] = 0;
      this.head = (this.head + 1) >>> 0;
    }
    if (seqLt(this.end, this.head)) this.end = this.head;
  }

  /** Frees every packet. Nothing may be added afterwards. */
  clear(): void {
    for (let seq = this.head; seq !== this.end; seq = (seq + 1) >>> 0) {
      const at = this.place(seq);
      this.slabs[at]?.release();
      this.slabs[at] = undefined;
    }
    this.end = this.head;
  }

  private hasSlot(seq: number): boolean {
    return (seq - this.head) >>> 0 < this.slots;
  }

  private place(seq: number): number {
    return seq & (this.slots - 1);
  }

  /** Allocates slots until `seq` has one. */
  private grow(seq: number): void {
    const { slabs, offsets, lengths, misses, resentAt, slots: before } = this;
    while (!this.hasSlot(seq)) this.slots *= 2;
    this.slabs = new Array<Slab | undefined>(this.slots).fill(undefined);
    this.offsets = new Uint32Array(this.slots);
    this.lengths = new Uint32Array(this.slots);
    this.misses = new Uint32Array(this.slots);
    this.resentAt = new Uint32Array(this.slots);
    for (let i = 0; i < before; i++) {
      const from = (this.head + i) & (before - 1);
      const to = this.place(this.head + i);
      this.slabs[to] = slabs[from];
      this.offsets[to] = offsets[from]!;
      this.lengths[to] = lengths[from]!;
      this.misses[to] = misses[from]!;
      this.resentAt[to] = resentAt[from]!;
    }
  }
}
