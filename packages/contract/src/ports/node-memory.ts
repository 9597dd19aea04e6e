import { token } from './token.js';

export interface MemoryLimits {
  /** The size limit, in bytes, of the old generation of the V8 heap in the ring's thread. */
  readonly heapBytes: number;
  /** The container's memory limit in bytes, or the machine's total memory if no lower limit applies. */
  readonly processBytes: number;
}

/** The amount of its node's memory that an engine with tables uses. */
export interface MemoryUser {
  readonly maxBytes: number;
  /** The bytes that the engine's rows, indexes and timers count against the node's memory. */
  readonly dataBytes: number;
  /** The bytes that idempotency keys use. `bookkeepingBytes` includes these keys and all other bookkeeping data. */
  readonly keyBytes: number;
  readonly bookkeepingBytes: number;
  /**
   * The bytes of all memory pages that the engine holds, including the pages of an old state that a transfer is
   * replacing.
   */
  readonly heldBytes: number;
}

/** The memory that the engines of a node share. If the host does not provide this port, no limit applies. */
export interface NodeMemory extends MemoryLimits {
  /** The memory usage of each engine, keyed by the engine's name. */
  readonly users: Map<string, MemoryUser>;
}
export const NodeMemory = token<NodeMemory>('NodeMemory');
