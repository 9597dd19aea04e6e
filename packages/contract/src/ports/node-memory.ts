import { token } from './token.js';

export interface MemoryLimits {
  /** The old generation of the heap of the ring's thread. */
  readonly heapBytes: number;
  /** The limit of the container, or the memory of the machine. */
  readonly processBytes: number;
}

/** What an engine with tables takes of its node's memory. */
export interface MemoryUser {
  readonly maxBytes: number;
  /** Rows, indexes and timers, as they count for the memory. */
  readonly dataBytes: number;
  /** Idempotency keys alone, and with all other bookkeeping. */
  readonly keyBytes: number;
  readonly bookkeepingBytes: number;
  /** All pages that it holds, also those of a state that a transfer replaces. */
  readonly heldBytes: number;
}

/** The memory that the engines of a node share. A host that does not offer it sets no limit. */
export interface NodeMemory extends MemoryLimits {
  /** By the name of the engine. */
  readonly users: Map<string, MemoryUser>;
}
export const NodeMemory = token<NodeMemory>('NodeMemory');
