import type { NodeId } from '../ring.js';
import { token } from './token.js';

export type StoreRecord = readonly [key: string, value: Uint8Array];

/** What a store had on its disk. */
export interface StoreContents {
  /** In the order of their keys. Empty for a store that was never written, or is damaged. */
  readonly records: readonly StoreRecord[];
  /** Why the records cannot be trusted. The first commit then replaces them. */
  readonly damage?: string;
}

/** Changes that reach the disk all together or not at all. */
export interface StoreBatch {
  put(key: string, value: Uint8Array): void;
  /** As `put`, for a large batch: the store calls `encode` when it writes the value, so that not all are in memory at once. */
  defer?(key: string, bytes: number, encode: () => Uint8Array): void;
  delete(key: string): void;
  /**
   * Writes in the background, and calls `done` when the changes would survive a power loss. After an error they may be on the
   * disk or not, so the next batch has to put or delete the same keys again.
   */
  commit(done: (error?: Error) => void): void;
}

/** The key-value store of one engine on one node. */
export interface DurableStore {
  /**
   * Call it once, before the first batch.
   * @throws CoterieError COTERIE_E_STATE_READ if another process has the store, COTERIE_E_STATE_IO if a later attempt may succeed,
   * COTERIE_E_STATE_TOO_LARGE if the records would not fit into the memory
   */
  load(): Promise<StoreContents>;
  /**
   * Begin a batch only when the one before is done.
   * @param whole true: it replaces all records. If its commit fails, the next batch has to be whole, too
   */
  batch(whole?: boolean): StoreBatch;
  /** True: its files were deleted or replaced since it has opened them. Only a whole batch can be committed then. */
  lost?(): boolean;
  /** Writes these records of the engine to a file of the state folder, as a backup. It replaces a file of that name atomically. */
  setAside?(file: string, records: Iterable<StoreRecord>, done: (error?: Error) => void): void;
  /** Waits for a commit that is underway. */
  close(): Promise<void>;
}

/** The records that a store is about to have, for a backup. Undefined: this node cannot know that it has the latest state. */
export type CurrentRecords = () => Iterable<StoreRecord> | undefined;

/**
 * Where durable state lives. A plugin such as `@coterie/store-leveldb` provides this (`scope: daemon`). Engines do not use it
 * themselves: they pass `durable: true` to `replicate` or `replicateEntries`.
 *
 * In the state folder a store is named `ENGINE_NODE.store`, or `ENGINE.store` from a restore until a node takes it over. By
 * these names the executive finds data that it would ignore.
 */
export interface DurableStores {
  /** Touches no file yet. Undefined: this node has no state folder. */
  open(name: string, node: NodeId, current: CurrentRecords): DurableStore | undefined;
}
export const DurableStores = token<DurableStores>('DurableStores');
