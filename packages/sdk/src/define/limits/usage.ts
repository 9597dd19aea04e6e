import { Prefix } from '../storage/keyspace.js';
import type { PagedStore } from '../storage/paged-store.js';

/** The serialised bytes of an engine. */
export interface Usage {
  /** Rows, indexes and timers: what counts against `maxBytes`. */
  readonly data: number;
  readonly keys: number;
  readonly failures: number;
  readonly callers: number;
  /** With the second byte of each character in a two-byte page. */
  readonly dataInMemory: number;
  readonly bookkeepingInMemory: number;
}

/**
 * The stored total includes keys and failures, because earlier releases maintain it so. Each node counts the bookkeeping for itself,
 * so the result is right whichever release has written it.
 */
export function usageOf(store: PagedStore): Usage {
  const { tally } = store;
  const { keys, failures, callers } = tally.bytes;
  const data = Number(store.get(Prefix.usedBytes) ?? 0) - keys - failures;
  return {
    data,
    keys,
    failures,
    callers,
    dataInMemory: data + tally.wideChars.data,
    bookkeepingInMemory: tally.inMemory('keys') + tally.inMemory('failures') + tally.inMemory('callers'),
  };
}
