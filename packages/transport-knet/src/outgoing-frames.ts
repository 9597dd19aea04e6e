import type { KnetSettings, NodeId } from '@coterie/sdk';
import { Compressed, type Compression } from './compression.js';
import type { Outbox } from './outbox.js';
import { DATA_HEADER, MAX_FRAME_BYTES, writeDataHeader } from './packet.js';
import type { Route } from './route.js';
import { isTotem, writeTarget } from './totem-header.js';

/**
 * After this many frames all members get a ping with the frame number, because some of them may have got few frames
 * (libknet).
 */
const ANNOUNCE_EVERY = 8191;

/** Numbers frames and fragments them into packets. */
export class OutgoingFrames {
  /** The number of the newest frame; 0 before the first. */
  number = 0;
  private readonly whole = new Uint8Array(MAX_FRAME_BYTES);

  constructor(
    private readonly ownId: NodeId,
    private readonly outbox: Outbox,
    private readonly compression: Compression,
    /** Sends the frame number to all members. */
    private readonly announce: () => void,
  ) {}

  /** @param target the node that gets the frame; 0 for all */
  send(
    route: Route,
    target: NodeId,
    bytes: Uint8Array,
    offset: number,
    length: number,
    settings: KnetSettings['compression'],
  ): void {
    this.number = (this.number + 1) & 0xffff || 1;
    if (this.number % ANNOUNCE_EVERY === 0) this.announce();
    const totem = isTotem(bytes, offset, length);
    if (settings.model === 'none') {
      this.cut(route, target, totem, bytes, offset, length, Compressed.no);
      return;
    }
    // The target is part of the compressed data, so it has to be written first.
    this.whole.set(bytes.subarray(offset, offset + length));
    if (totem) writeTarget(this.whole, 0, target);
    const packed = this.compression.pack(this.whole.subarray(0, length), settings);
    if (packed) this.cut(route, target, false, packed, 0, packed.length, Compressed.zlib);
    else this.cut(route, target, false, this.whole, 0, length, Compressed.no);
  }

  private cut(
    route: Route,
    target: NodeId,
    totem: boolean,
    bytes: Uint8Array,
    offset: number,
    length: number,
    compression: number,
  ): void {
    const { outbox, ownId, number } = this;
    const { content } = route;
    const count = Math.ceil(length / content);
    outbox.expect(count, length + count * DATA_HEADER);
    for (let part = 1, from = offset; part <= count; part++) {
      const size = Math.min(content, offset + length - from);
      const place = outbox.add(route, DATA_HEADER + size);
      writeDataHeader(
        outbox.bytes,
        place,
        ownId,
        number,
        compression,
        target === 0,
        count,
        count === 1 ? 0 : part,
      );
      outbox.bytes.set(bytes.subarray(from, from + size), place + DATA_HEADER);
      if (part === 1 && totem) writeTarget(outbox.bytes, place + DATA_HEADER, target);
      from += size;
    }
  }
}
