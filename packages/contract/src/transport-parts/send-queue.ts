import type { Slab } from '../ports/slab.js';

/** The value of `target` that sends a packet to every peer. */
export const EVERY_PEER = 0xffffffff;

/**
 * A queue of at most {@link capacity} outgoing packets. Packet `i` occupies `lengths[i]` bytes at `offsets[i]` in
 * `slabs[buffers[i]]`, and is addressed to the peer `targets[i]`.
 */
export class SendQueue {
  readonly capacity = 1024;
  readonly buffers = new Uint32Array(this.capacity);
  readonly offsets = new Uint32Array(this.capacity);
  readonly lengths = new Uint32Array(this.capacity);
  readonly targets = new Uint32Array(this.capacity);
  readonly slabs: Slab[] = [];
  /** The bytes of each slab, so that `memory[i]` is `slabs[i].bytes`. */
  readonly memory: Uint8Array[] = [];
  count = 0;

  get full(): boolean {
    return this.count === this.capacity;
  }

  /** Adds a packet and retains its slab until {@link clear}. The queue must not be full. */
  push(target: number, slab: Slab, offset: number, length: number): void {
    let buffer = this.slabs.length - 1;
    // Most packets come from the same slab as the one before. V8 would look the index -1 up as a string, in its
    // runtime.
    if (buffer < 0 || this.slabs[buffer] !== slab) {
      slab.retain();
      this.slabs.push(slab);
      this.memory.push(slab.bytes);
      buffer++;
    }
    const index = this.count++;
    this.buffers[index] = buffer;
    this.offsets[index] = offset;
    this.lengths[index] = length;
    this.targets[index] = target;
  }

  clear(): void {
    // Setting the length to 0 would free the arrays' memory, and each token would allocate it again.
    while (this.memory.pop() !== undefined) this.slabs.pop()!.release();
    this.count = 0;
  }
}
