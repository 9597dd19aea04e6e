/**
 * A reference-counted block of packet memory. To keep a packet after the call that delivered it has returned, retain
 * its slab, and release the slab when you have finished. The block is reused when its count reaches zero.
 */
export class Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  private references = 0;

  constructor(
    size: number,
    private readonly owner: SlabPool,
  ) {
    this.bytes = new Uint8Array(size);
    this.view = new DataView(this.bytes.buffer);
  }

  retain(): void {
    this.references++;
  }

  release(): void {
    if (--this.references === 0) this.owner.give(this);
  }
}

/** A pool of slabs of equal size. A slab that is taken from the pool starts with a reference count of one. */
export class SlabPool {
  private readonly free: Slab[] = [];

  /**
   * @param size the size of each slab in bytes
   * @param keep the maximum number of free slabs that the pool keeps for reuse
   */
  constructor(
    readonly size: number,
    private readonly keep: number,
  ) {}

  take(): Slab {
    const slab = this.free.pop() ?? new Slab(this.size, this);
    slab.retain();
    return slab;
  }

  /** Returns a slab to the pool. Only {@link Slab.release} calls this. */
  give(slab: Slab): void {
    if (this.free.length < this.keep) this.free.push(slab);
  }
}
