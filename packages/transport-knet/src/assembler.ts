import type { Slab } from '@coterie/sdk';
import type { Drops } from './drops.js';
import type { FrameMemory } from './frame-memory.js';
import { MAX_FRAME_BYTES } from './packet.js';

/** The maximum number of a sender's incomplete frames, a power of two. A newer one replaces the oldest. */
export const MAX_UNFINISHED = 32;

/** A frame whose fragments have not all arrived. */
export class UnfinishedFrame {
  number = 0;
  /** The frame's memory, or undefined if this slot is free. */
  slab: Slab | undefined;
  offset = 0;
  /** The number of fragments in all, and of those that are missing. */
  count = 0;
  missing = 0;
  /** The size in bytes of every fragment but the last; 0 while only the last one has arrived. */
  size = 0;
  /** The size in bytes of the last fragment. */
  rest = 0;
  /** The number of bytes reserved for the frame. */
  room = 0;
  readonly here = new Uint8Array(256);

  get length(): number {
    return (this.count - 1) * this.size + this.rest;
  }

  free(): void {
    this.slab?.release();
    this.slab = undefined;
  }
}

/** Assembles the frames of one sender from their fragments. */
export class Assembler {
  private readonly frames: UnfinishedFrame[] = [];

  constructor(
    private readonly memory: FrameMemory,
    private readonly drops: Drops,
  ) {}

  /**
   * Adds fragment `part` (from 1) of `count`. Returns the frame if it is now complete, and the caller must free it.
   * @param number identifies one of the sender's newest {@link MAX_UNFINISHED} frames. It must not wrap around, because
   * an incomplete frame stays until another one needs its slot.
   */
  add(
    number: number,
    count: number,
    part: number,
    bytes: Uint8Array,
    offset: number,
    length: number,
  ): UnfinishedFrame | undefined {
    const frame = (this.frames[number & (MAX_UNFINISHED - 1)] ??= new UnfinishedFrame());
    if (frame.slab !== undefined && frame.number !== number) this.discard(frame);
    const last = part === count;
    if (frame.slab === undefined) {
      if (!last && (count - 1) * length >= MAX_FRAME_BYTES) return this.drop('rx_dropped.fragment');
      this.begin(frame, number, count, last ? 0 : length);
    }
    if (frame.count !== count) return this.drop('rx_dropped.fragment');
    if (frame.here[part] !== 0) return this.drop('rx_dropped.double');
    const position = last ? this.positionOfLast(frame, length) : this.positionOf(frame, part, length);
    if (position === undefined) return this.drop('rx_dropped.fragment');
    frame.slab!.bytes.set(bytes.subarray(offset, offset + length), frame.offset + position);
    frame.here[part] = 1;
    return --frame.missing === 0 ? frame : undefined;
  }

  /** Drops all incomplete frames. */
  clear(): void {
    for (const frame of this.frames) if (frame?.slab !== undefined) this.discard(frame);
  }

  private begin(frame: UnfinishedFrame, number: number, count: number, size: number): void {
    frame.number = number;
    frame.count = frame.missing = count;
    frame.size = size;
    frame.rest = 0;
    frame.here.fill(0);
    frame.room = size === 0 ? MAX_FRAME_BYTES : Math.min(MAX_FRAME_BYTES, count * size);
    frame.offset = this.memory.reserve(frame.room);
    frame.slab = this.memory.slab;
    frame.slab.retain();
  }

  /** Returns a fragment's offset in its frame, or undefined if the fragment cannot belong to it. */
  private positionOf(frame: UnfinishedFrame, part: number, length: number): number | undefined {
    if (frame.size === 0) {
      const end = (frame.count - 1) * length;
      if (frame.rest > length || end + frame.rest > MAX_FRAME_BYTES) return undefined;
      frame.size = length;
      const { offset, room, rest } = frame;
      frame.slab!.bytes.copyWithin(offset + end, offset + room - rest, offset + room);
    }
    return length === frame.size ? (part - 1) * length : undefined;
  }

  private positionOfLast(frame: UnfinishedFrame, length: number): number | undefined {
    // The offset of the last fragment depends on the size of the others. Until one of them arrives, it is stored at the
    // end.
    const position = frame.size === 0 ? frame.room - length : (frame.count - 1) * frame.size;
    if (position < 0 || position + length > frame.room) return undefined;
    frame.rest = length;
    return position;
  }

  private discard(frame: UnfinishedFrame): void {
    frame.free();
    this.drops.add('rx_dropped.incomplete');
  }

  private drop(reason: 'rx_dropped.fragment' | 'rx_dropped.double'): undefined {
    this.drops.add(reason);
    return undefined;
  }
}
