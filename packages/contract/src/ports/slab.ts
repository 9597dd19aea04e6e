/**
 * A block of packet memory with a reference count. To keep a packet after the call that delivered it, retain its slab,
 * and release it when you are done. At a count of zero the block is reused.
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

/** A pool of slabs of one size. A slab taken from it has one reference. */
export class SlabPool {
  private readonly free: Slab[] = [];

  /**
   * @param size the size of each slab in bytes
   * @param keep the number of free slabs that stay in memory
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
