import type { NodeId } from '../ring.js';
import { token } from './token.js';

export type StoreRecord = readonly [key: string, value: Uint8Array];

/** What a store had on its disk. */
export interface StoreContents {
  /** The records in key order. Empty if the store was never written, or is damaged. */
  readonly records: readonly StoreRecord[];
  /** Why the records cannot be trusted. The first commit then replaces them. */
  readonly damage?: string;
}

/** Changes that reach the disk atomically. */
export interface StoreBatch {
  put(key: string, value: Uint8Array): void;
  /**
   * Like `put`, for a large batch: the store calls `encode` when it writes the value, so that not all values are in
   * memory at once.
   */
  defer?(key: string, bytes: number, encode: () => Uint8Array): void;
  delete(key: string): void;
  /**
   * Writes in the background, and calls `done` when the changes would survive a power loss. After an error they may be
   * on the disk or not, so the next batch has to put or delete the same keys again.
   */
  commit(done: (error?: Error) => void): void;
}

/** The key-value store of one engine on one node. */
export interface DurableStore {
  /**
   * Reads all records. Call it once, before the first batch.
   * @throws CoterieError COTERIE_E_STATE_READ if another process has the store, COTERIE_E_STATE_IO if a later attempt
   * may succeed, COTERIE_E_STATE_TOO_LARGE if the records would not fit into the memory
   */
  load(): Promise<StoreContents>;
  /**
   * Begins a batch. The previous batch must be done.
   * @param whole whether the batch replaces all records. If its commit fails, the next batch must be whole too
   */
  batch(whole?: boolean): StoreBatch;
  /**
   * Whether the store's files were deleted or replaced since it opened them. If so, only a whole batch can be
   * committed.
   */
  lost?(): boolean;
  /**
   * Writes these records of the engine to a file of the state folder, as a backup. It replaces a file of that name
   * atomically.
   */
  setAside?(file: string, records: Iterable<StoreRecord>, done: (error?: Error) => void): void;
  /** Closes the store, after any commit in flight. */
  close(): Promise<void>;
}

/**
 * Returns the records that a store is about to have, for a backup, or undefined if this node cannot know that it has
 * the latest state.
 */
export type CurrentRecords = () => Iterable<StoreRecord> | undefined;

/**
 * Where durable state lives. A plugin such as `@coterie/store-leveldb` provides this (`scope: daemon`). Engines do not
 * use it themselves: they pass `durable: true` to `replicate` or `replicateEntries`.
 *
 * In the state folder a store is named `ENGINE_NODE.store`, or `ENGINE.store` from a restore until a node takes it
 * over. By these names the executive finds data that it would ignore.
 */
export interface DurableStores {
  /** Returns an engine's store without touching any file yet, or undefined if this node has no state folder. */
  open(name: string, node: NodeId, current: CurrentRecords): DurableStore | undefined;
}
export const DurableStores = token<DurableStores>('DurableStores');
