import type { Slab, SlabPool } from '@coterie/contract';

/**
 * A bump allocator on pooled slabs, for the packets that the ring builds itself: tokens, joins and recovery messages.
 */
export class PacketArena {
  /** The slab of the last reservation, which begins at {@link offset}. */
  slab: Slab;
  offset = 0;
  private end = 0;

  constructor(private readonly pool: SlabPool) {
    this.slab = pool.take();
  }

  /** Makes room for a packet of `length` bytes. Code that keeps the packet has to retain the slab. */
  reserve(length: number): void {
    if (this.end + length > this.pool.size) {
      this.slab.release();
      this.slab = this.pool.take();
      this.end = 0;
    }
    this.offset = this.end;
    this.end += length;
  }
}
