import type { NodeId, Slab } from '@coterie/sdk';
import type { Arrivals } from './arrivals.js';
import { Assembler, MAX_UNFINISHED } from './assembler.js';
import type { Compression } from './compression.js';
import type { Drops } from './drops.js';
import type { FrameMemory } from './frame-memory.js';
import { FrameWindow } from './frame-window.js';
import { DATA_HEADER, DataField, readU16 } from './packet.js';
import { isTotem, targetOf } from './totem-header.js';

/** The objects that all senders of a node share. */
export interface FrameSink {
  readonly ownId: NodeId;
  readonly arrivals: Arrivals;
  readonly memory: FrameMemory;
  readonly compression: Compression;
  readonly drops: Drops;
}

/** Receives the frames of one sender. It delivers each frame whole and once, or not at all. */
export class IncomingFrames {
  private readonly window = new FrameWindow();
  private readonly assembler: Assembler;

  constructor(
    private readonly sender: NodeId,
    private readonly sink: FrameSink,
  ) {
    this.assembler = new Assembler(sink.memory, sink.drops);
  }

  /** Forgets all frames, because the sender has restarted or has been silent for long. */
  forget(): void {
    this.window.forget();
    this.assembler.clear();
  }

  /** Processes a data packet that has passed {@link faultOf}. */
  take(slab: Slab, offset: number, length: number): void {
    const { drops } = this.sink;
    const { bytes } = slab;
    const number = readU16(bytes, offset + DataField.number);
    const count = bytes[offset + DataField.count]!;
    const part = bytes[offset + DataField.part]!;
    if (bytes[offset + DataField.channel] !== 0) return drops.add('rx_dropped.channel');
    if (count === 0 || part > count || (count > 1 && part === 0)) return drops.add('rx_dropped.fragment');
    const admission = this.window.admit(number);
    if (admission === 'double') return drops.add('rx_dropped.double');
    if (admission === 'far') this.assembler.clear();
    const how = bytes[offset + DataField.compression]!;
    const start = offset + DATA_HEADER;
    const size = length - DATA_HEADER;
    if (count === 1) return this.finish(number, slab, start, size, how);
    // The frame may have been discarded already. Its other fragments would then never arrive.
    if (this.window.age(number) >= MAX_UNFINISHED) return drops.add('rx_dropped.late');
    const frame = this.assembler.add(this.window.unwrapped(number), count, part, bytes, start, size);
    if (frame === undefined) return;
    this.finish(number, frame.slab!, frame.offset, frame.length, how);
    frame.free();
  }

  private finish(number: number, slab: Slab, offset: number, length: number, how: number): void {
    this.window.mark(number);
    if (how === 0) return this.deliver(slab, offset, length);
    const { compression, drops, memory } = this.sink;
    const frame = compression.unpack(slab.bytes.subarray(offset, offset + length), how);
    if (frame === undefined) return drops.add('rx_dropped.compression');
    const place = memory.reserve(frame.length);
    memory.slab.bytes.set(frame, place);
    this.deliver(memory.slab, place, frame.length);
  }

  private deliver(slab: Slab, offset: number, length: number): void {
    const { arrivals, drops, ownId } = this.sink;
    if (isTotem(slab.bytes, offset, length)) {
      const target = targetOf(slab.bytes, offset);
      if (target !== 0 && target !== ownId) return drops.add('rx_dropped.target');
    }
    arrivals.add(slab, offset, length, this.sender);
  }
}
