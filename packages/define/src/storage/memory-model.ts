import type { MemoryLimits, NodeMemory } from '@coterie/contract/host';

/* How much memory a node needs for a byte of its pages: docs/internals/transactions.md. */

const MIB_BYTES = 1024 * 1024;
/** The fixed need for code, connections, pending calls, and the redo log of a small store. */
const HEAP_BASE_BYTES = 40 * MIB_BYTES;
const PROCESS_BASE_BYTES = 128 * MIB_BYTES;
/** Pages are outside the heap. It has their bookkeeping, and those that a transfer has yet to add. */
const HEAP_FACTOR = 0.8;
/** The process for each byte of a page, including its share of the redo log and of the deltas, and V8's garbage. */
const PROCESS_FACTOR = 1.6;
/** A received state is stored in slices, but a quarter of it may go in one batch, of which LevelDB makes copies. */
const COMMIT_FACTOR = 0.8;
/** A join, or a backup beside writes, holds two states. The rest is for the reserves of a full engine, and for large memtables. */
const HEAP_PEAK_FACTOR = 2 * HEAP_FACTOR * 1.25;
const PROCESS_PEAK_FACTOR = (2 * PROCESS_FACTOR + COMMIT_FACTOR) * 1.125;
/**
 * For each 2 GiB of the process, `memtables.ts` of the LevelDB store enlarges the memtable of one engine from 4 to
 * 16 MiB. LevelDB has two while it writes one to disk.
 */
const LARGE_NODE_BYTES = 2048 * MIB_BYTES;
const MEMTABLE_SHARE = (2 * (16 - 4) * MIB_BYTES) / LARGE_NODE_BYTES;
/** A query thread with the SDK and a full young generation. */
const THREAD_BYTES = 24 * MIB_BYTES;

/** The bytes up to which the engines of a node may grow, and still get through every peak. */
export function capacityOf({ heapBytes, processBytes }: MemoryLimits): number {
  const byHeap = (heapBytes - HEAP_BASE_BYTES) / HEAP_PEAK_FACTOR;
  const byProcess = (processBytes - PROCESS_BASE_BYTES) / PROCESS_PEAK_FACTOR;
  return Math.floor(Math.max(MIB_BYTES, Math.min(byHeap, byProcess, Number.MAX_SAFE_INTEGER)));
}

/** @param receivedBytes the part of `heldBytes` that has come from another member, and has yet to be stored */
export function canHold(limits: MemoryLimits, heldBytes: number, receivedBytes: number): boolean {
  // A node below the base sizes still gets the least capacity.
  if (heldBytes <= 2.5 * MIB_BYTES) return true;
  return (
    HEAP_BASE_BYTES + HEAP_FACTOR * heldBytes <= limits.heapBytes &&
    PROCESS_FACTOR * heldBytes + COMMIT_FACTOR * receivedBytes <= freeBytesOf(limits)
  );
}

export function heldBytesOf({ users }: NodeMemory): number {
  let total = 0;
  for (const user of users.values()) total += user.heldBytes;
  return total;
}

/** Query threads get the memory that the data does not need at its peak. So they never lower the capacity. */
export function queryThreadsOf(limits: MemoryLimits, heldBytes: number): number {
  const spareBytes = freeBytesOf(limits) - PROCESS_PEAK_FACTOR * heldBytes;
  return Math.max(0, Math.floor(spareBytes / THREAD_BYTES));
}

/** The memory of the process that does not go to its fixed needs. */
function freeBytesOf({ processBytes }: MemoryLimits): number {
  return processBytes * (processBytes < LARGE_NODE_BYTES ? 1 : 1 - MEMTABLE_SHARE) - PROCESS_BASE_BYTES;
}

export function inMib(bytes: number): string {
  return `${Number((bytes / MIB_BYTES).toFixed(1))} MiB`;
}
