import type { Slab } from '@coterie/contract';
import type { PacketRef } from './packet-queue.js';
import { seqLt } from '../wire/sequence.js';

/**
 * The most messages that a ring keeps for members that lack them (QUEUE_RTR_ITEMS_SIZE_MAX). It is a power of two, so it
 * divides the sequence space.
 */
export const SORT_QUEUE_SIZE = 16384;

/** The places that a queue has at first. A ring whose members keep up needs few, and few stay in the processor's cache. */
const FIRST_PLACES = 256;

/**
 * The packets of one ring by sequence number. Its window of {@link SORT_QUEUE_SIZE} numbers begins behind the last released
 * one. The queue holds one reference to the slab of each packet.
 */
export class SortQueue {
  /** How many numbers from `head` on have a place: a power of two up to the size of the window. */
  private places = FIRST_PLACES;
  private slabs = new Array<Slab | undefined>(FIRST_PLACES).fill(undefined);
  private offsets = new Uint32Array(FIRST_PLACES);
  private lengths = new Uint32Array(FIRST_PLACES);
  private misses = new Uint32Array(FIRST_PLACES);
  /** For each packet, the token visit at which this node last sent it again. */
  private resentAt = new Uint32Array(FIRST_PLACES);
  /** The lowest number of the window, and the number behind the highest packet. */
  private head: number;
  private end: number;

  /** @param released the number in front of the window */
  constructor(released = 0) {
    this.head = this.end = (released + 1) >>> 0;
  }

  /** All packets up to and including this number have been released. */
  get released(): number {
    return (this.head - 1) >>> 0;
  }

  /** Is the number in the window: neither released nor too high? */
  inWindow(seq: number): boolean {
    return (seq - this.head) >>> 0 < SORT_QUEUE_SIZE;
  }

  has(seq: number): boolean {
    return this.hasPlace(seq) && this.slabs[this.place(seq)] !== undefined;
  }

  /** Adds a packet and takes over one reference to its slab. The number has to be {@link inWindow} and free. */
  add(seq: number, slab: Slab, offset: number, length: number): void {
    if (!this.hasPlace(seq)) this.grow(seq);
    const at = this.place(seq);
    this.slabs[at] = slab;
    this.offsets[at] = offset;
    this.lengths[at] = length;
    this.misses[at] = 0;
    if (!seqLt(seq, this.end)) this.end = (seq + 1) >>> 0;
  }

  /** Reads a packet. The queue keeps the reference. False if it does not have the packet. */
  get(seq: number, into: PacketRef): boolean {
    if (!this.hasPlace(seq)) return false;
    const at = this.place(seq);
    const slab = this.slabs[at];
    if (slab === undefined) return false;
    into.slab = slab;
    into.offset = this.offsets[at]!;
    into.length = this.lengths[at]!;
    return true;
  }

  /** Counts a token visit at which `seq` was missing, and returns how many there have been. The number has to be {@link inWindow}. */
  miss(seq: number): number {
    if (!this.hasPlace(seq)) this.grow(seq);
    return ++this.misses[this.place(seq)]!;
  }

  /** Notes that this node retransmits a packet at this token visit. False: it did so at the visit before, too. */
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

  private hasPlace(seq: number): boolean {
    return (seq - this.head) >>> 0 < this.places;
  }

  private place(seq: number): number {
    return seq & (this.places - 1);
  }

  /** Adds places until `seq` has one. */
  private grow(seq: number): void {
    const { slabs, offsets, lengths, misses, resentAt, places: before } = this;
    while (!this.hasPlace(seq)) this.places *= 2;
    this.slabs = new Array<Slab | undefined>(this.places).fill(undefined);
    this.offsets = new Uint32Array(this.places);
    this.lengths = new Uint32Array(this.places);
    this.misses = new Uint32Array(this.places);
    this.resentAt = new Uint32Array(this.places);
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
