import { getHeapStatistics } from 'node:v8';
import { systemMemory } from '@coterie/contract/host';

/** V8 starts a collection when this much external memory has been allocated since the last one. */
const TRIGGER_BYTES = 96 * 1024 * 1024;
/** Smaller stores leave the heap to V8, unless they take this share of the node's memory. */
const LARGE_STORE_BYTES = 32 * 1024 * 1024;
const LARGE_STORE_SHARE = 1 / 32;
/** How much the store allocates between two checks. */
const CHECK_BYTES = 4 * 1024 * 1024;
/** Collections follow growth by a factor, so that their total time is linear in the work. */
const HEAP_GROWTH = 1.5;
const STORE_GROWTH = 1.25;
/** A small node has no room for the garbage of a load or a transfer, and a small heap to collect. */
const SMALL_NODE_STORE_GROWTH = 1.05;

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
  private largeBytes: number | undefined;
  /** The size of the store at the last collection, and the smallest size of the heap since then. */
  private storeBytes = 0;
  private heapBytes = Infinity;

  constructor(
    private readonly usedHeap: () => number = () => getHeapStatistics().used_heap_size,
    private readonly collect: () => void = promptCollection,
    private readonly processBytes: () => number = () => systemMemory().processBytes,
  ) {}

  /** Called for each allocation of the store. */
  allocated(bytes: number, storeBytes: number): void {
    if ((this.uncheckedBytes += bytes) < CHECK_BYTES) return;
    this.uncheckedBytes = 0;
    this.largeBytes ??= Math.min(LARGE_STORE_BYTES, LARGE_STORE_SHARE * this.processBytes());
    if (storeBytes < this.largeBytes) return;
    this.storeBytes ||= this.largeBytes;
    const heapBytes = this.usedHeap();
    this.heapBytes = Math.min(this.heapBytes, heapBytes);
    const growth = this.largeBytes < LARGE_STORE_BYTES / 2 ? SMALL_NODE_STORE_GROWTH : STORE_GROWTH;
    if (heapBytes < HEAP_GROWTH * this.heapBytes && storeBytes < growth * this.storeBytes) return;
    this.heapBytes = heapBytes;
    this.storeBytes = storeBytes;
    this.collect();
  }
}
