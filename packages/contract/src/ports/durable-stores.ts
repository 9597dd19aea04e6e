import type { NodeId } from '../ring.js';
import { token } from './token.js';

export type StoreRecord = readonly [key: string, value: Uint8Array];

/** The data that a store has loaded from disk. */
export interface StoreContents {
  /** The records in key order. Empty if the store has never been written to, or is damaged. */
  readonly records: readonly StoreRecord[];
  /** Describes the damage if the records cannot be trusted. In that case, the first commit replaces them. */
  readonly damage?: string;
}

/** A set of changes that are written to disk atomically. */
export interface StoreBatch {
  put(key: string, value: Uint8Array): void;
  /**
   * Like `put`, but the store calls `encode` only when it writes the value. Use it for a large batch, so that the
   * values need not all be in memory at the same time.
   */
  defer?(key: string, bytes: number, encode: () => Uint8Array): void;
  delete(key: string): void;
  /**
   * Writes the batch in the background, and calls `done` once the changes would survive a power loss. After an error,
   * it is unknown whether the changes are on disk, so the next batch must put or delete the same keys again.
   */
  commit(done: (error?: Error) => void): void;
}

/** The key-value store of one engine on one node. */
export interface DurableStore {
  /**
   * Reads all records. Call it once, before the first batch.
   * @throws CoterieError COTERIE_E_STATE_READ if another process is using the store, COTERIE_E_STATE_IO if reading
   * failed but a later attempt may succeed, or COTERIE_E_STATE_TOO_LARGE if the records would not fit into memory
   */
  load(): Promise<StoreContents>;
  /**
   * Begins a batch. The commit of the previous batch must have finished.
   * @param whole whether the batch replaces all records. If the commit of such a batch fails, the next batch must also
   * replace all records.
   */
  batch(whole?: boolean): StoreBatch;
  /**
   * Returns whether the store's files have been deleted or replaced since the store opened them. If so, only a batch
   * that replaces all records can be committed.
   */
  lost?(): boolean;
  /**
   * Writes the given records to a backup file in the state folder. An existing file with that name is replaced
   * atomically.
   */
  setAside?(file: string, records: Iterable<StoreRecord>, done: (error?: Error) => void): void;
  /** Closes the store, after waiting for any commit that is in progress. */
  close(): Promise<void>;
}

/**
 * Returns the engine's current records for a backup, including changes that the store has yet to commit. Returns
 * undefined if this node cannot be sure that it holds the latest state. Unless there are no records, `history`
 * identifies the history to which they belong.
 */
export type CurrentRecords = () => (Iterable<StoreRecord> & { readonly history?: string }) | undefined;

/**
 * Opens the stores that hold durable state. A plugin such as `@coterie/store-leveldb` provides this service with
 * `scope: daemon`. Engines do not use it directly, but pass `durable: true` to `replicate` or `replicateEntries`.
 *
 * In the state folder, a store is named `ENGINE_NODE.store`. A restored store is named `ENGINE.store` until a node
 * takes it over. The executive relies on these names to detect stored data that it would otherwise ignore.
 */
export interface DurableStores {
  /** Returns an engine's store without touching any file yet, or undefined if this node has no state folder. */
  open(name: string, node: NodeId, current: CurrentRecords): DurableStore | undefined;
}
export const DurableStores = token<DurableStores>('DurableStores');
