import { getHeapStatistics } from 'node:v8';

/** V8 starts a collection when this much external memory has been allocated since the last one. */
const TRIGGER_BYTES = 96 * 1024 * 1024;
/** Smaller stores leave the heap to V8. */
const LARGE_STORE_BYTES = 32 * 1024 * 1024;
/** How much the store allocates between two checks. */
const CHECK_BYTES = 4 * 1024 * 1024;
/** Collections follow growth by a factor, so that their total time is linear in the work. */
const HEAP_GROWTH = 1.5;
const STORE_GROWTH = 1.25;

/**
 * Starts an incremental garbage collection in this thread, with a buffer that is never touched and so takes no memory.
 */
export function promptCollection(): void {
  void new ArrayBuffer(TRIGGER_BYTES);
}

/**
 * Keeps the garbage of a large store's writer in check. V8 does not count shared memory, and lets the heap grow to four
 * times its live size. Nor does it notice when a load has finished with the records that it has read.
 */
export class GcPacer {
  private uncheckedBytes = 0;
  /** The size of the store at the last collection, and the smallest size of the heap since then. */
  private storeBytes = LARGE_STORE_BYTES;
  private heapBytes = Infinity;

  constructor(
    private readonly usedHeap: () => number = () => getHeapStatistics().used_heap_size,
    private readonly collect: () => void = promptCollection,
  ) {}

  /** Called for each allocation of the store. */
  allocated(bytes: number, storeBytes: number): void {
    if (storeBytes < LARGE_STORE_BYTES || (this.uncheckedBytes += bytes) < CHECK_BYTES) return;
    this.uncheckedBytes = 0;
    const heapBytes = this.usedHeap();
    this.heapBytes = Math.min(this.heapBytes, heapBytes);
    if (heapBytes < HEAP_GROWTH * this.heapBytes && storeBytes < STORE_GROWTH * this.storeBytes) return;
    this.heapBytes = heapBytes;
    this.storeBytes = storeBytes;
    this.collect();
  }
}
