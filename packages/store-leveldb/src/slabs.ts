/** Above glibc's largest threshold for mmap. */
const SLAB_BYTES = 33 * 1024 * 1024;
const MIN_VALUE_BYTES = 2048;

/**
 * Memory for the values of a large store while it loads. An engine with tables copies them, and malloc would keep their
 * memory for good. That of a slab returns to the system.
 */
export class Slabs {
  private slab = new Uint8Array();
  private filled = 0;
  private seenBytes = 0;

  keep(value: Uint8Array): Uint8Array {
    const { length } = value;
    if (length < MIN_VALUE_BYTES || length > SLAB_BYTES / 8 || (this.seenBytes += length) < SLAB_BYTES / 4)
      return value;
    if (this.filled + length > this.slab.length) [this.slab, this.filled] = [new Uint8Array(SLAB_BYTES), 0];
    const at = this.filled;
    this.filled += Math.ceil(length / 8) * 8;
    this.slab.set(value, at);
    return this.slab.subarray(at, at + length);
  }
}
