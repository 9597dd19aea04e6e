import { type Slab, SlabPool } from '@coterie/sdk';

/**
 * The size in bytes of a slab, enough for several of the largest frames. A slab stays in memory while one of its frames
 * is in use.
 */
const SLAB_SIZE = 512 * 1024;
const SLABS_KEPT = 16;

/** Memory for frames that arrive in fragments or compressed. It fills one slab after the other. */
export class FrameMemory {
  private readonly pool = new SlabPool(SLAB_SIZE, SLABS_KEPT);
  private position = 0;
  /** The slab of the last {@link reserve}. A caller that needs it after the call retains it. */
  slab: Slab = this.pool.take();

  /** Reserves `length` bytes and returns their offset in {@link slab}. */
  reserve(length: number): number {
    if (this.position + length > SLAB_SIZE) {
      this.slab.release();
      this.slab = this.pool.take();
      this.position = 0;
    }
    const offset = this.position;
    this.position += length;
    return offset;
  }
}
