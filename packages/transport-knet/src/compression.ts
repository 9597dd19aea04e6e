import type { Clock, KnetSettings } from '@coterie/sdk';
import { deflateSync, inflateSync } from 'node:zlib';
import { MAX_FRAME_BYTES } from './packet.js';
import { Spans } from './spans.js';

/** How a data packet names the compression of its frame. Only zlib is supported. */
export const Compressed = { no: 0, zlib: 1 } as const;

/** Statistics of compression in one direction. */
class Effect {
  original = 0;
  compressed = 0;
  readonly times = new Spans();
}

export class Compression {
  sent = new Effect();
  received = new Effect();
  /** The number of frames that were sent uncompressed. */
  plain = 0;

  constructor(private readonly clock: Clock) {}

  /** Compresses a frame; undefined if it is better sent as it is. */
  pack(frame: Uint8Array, { threshold, level }: KnetSettings['compression']): Uint8Array | undefined {
    if (frame.length >= threshold) {
      const start = this.clock.now();
      const packed = deflateSync(frame, { level: Math.min(9, Math.max(-1, level)) });
      if (packed.length < frame.length) {
        this.record(this.sent, start, frame.length, packed.length);
        return packed;
      }
    }
    this.plain++;
    return undefined;
  }

  /** Decompresses a frame; undefined if that is not possible. */
  unpack(packed: Uint8Array, how: number): Uint8Array | undefined {
    if (how !== Compressed.zlib) return undefined;
    const start = this.clock.now();
    try {
      const frame = inflateSync(packed, { maxOutputLength: MAX_FRAME_BYTES });
      this.record(this.received, start, frame.length, packed.length);
      return frame;
    } catch {
      // The frame is damaged, or larger than any frame may be.
      return undefined;
    }
  }

  clear(): void {
    this.plain = 0;
    this.sent = new Effect();
    this.received = new Effect();
  }

  private record(effect: Effect, start: number, original: number, compressed: number): void {
    effect.original += original;
    effect.compressed += compressed;
    effect.times.add(this.clock.now() - start, 1);
  }
}
