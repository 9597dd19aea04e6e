const MIN_BLOCK_BYTES = 64 * 1024;
/** Bytes of the free blocks that a pool keeps. */
const MAX_FREE_BYTES = 8 * 1024 * 1024;

export interface Block {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/**
 * A pool of reusable memory blocks for frames. V8 counts every new buffer towards its next major garbage collection. At
 * hundreds of megabytes per second, those collections would cost more than all other work.
 */
export class BlockPool {
  /** Oldest first. */
  private readonly free: Block[] = [];
  private freeBytes = 0;

  /** Returns a block of at least `size` bytes. Its contents are arbitrary. */
  take(size: number): Block {
    let length = MIN_BLOCK_BYTES;
    while (length < size) length *= 2;
    const at = this.free.findLastIndex((block) => block.bytes.length === length);
    if (at < 0) return blockOf(length);
    this.freeBytes -= length;
    return this.free.splice(at, 1)[0]!;
  }

  /** Returns a block to the pool. Nothing may read it afterwards. */
  give(block: Block): void {
    this.free.push(block);
    this.freeBytes += block.bytes.length;
    while (this.freeBytes > MAX_FREE_BYTES) this.freeBytes -= this.free.shift()!.bytes.length;
  }
}

/** New memory, with any content. */
export function blockOf(length: number): Block {
  const bytes = Buffer.allocUnsafeSlow(length);
  return { bytes, view: new DataView(bytes.buffer) };
}
