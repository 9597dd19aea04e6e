import { Prefix } from './keyspace.js';
import type { PagedStore } from './paged-store.js';

/** The serialised bytes of an engine. */
export interface Usage {
  /** Rows, indexes and timers: what counts against `maxBytes`. */
  readonly data: number;
  readonly keys: number;
  readonly failures: number;
  readonly callers: number;
  /** The sum of data, keys and failures. */
  readonly bookkeeping: number;
}

/**
 * The stored total includes keys and failures, because stored totals always have. Each node counts the
 * bookkeeping for itself, so the result is right whichever release has written it.
 */
export function usageOf(store: PagedStore): Usage {
  const { keys, failures, callers } = store.tally.bytes;
  const data = Number(store.get(Prefix.usedBytes) ?? 0) - keys - failures;
  return {
    data,
    keys,
    failures,
    callers,
    bookkeeping: keys + failures + callers,
  };
}
