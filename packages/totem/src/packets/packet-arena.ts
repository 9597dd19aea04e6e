import type { Slab, SlabPool } from '@coterie/contract';

/** Memory for the packets that the ring itself builds (tokens, joins, recovery). They lie one behind the other in slabs of a pool. */
export class PacketArena {
  /** The room that {@link reserve} made last begins at {@link offset} of this slab. */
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
