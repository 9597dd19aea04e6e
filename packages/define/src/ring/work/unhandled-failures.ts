import type { ActionFailure } from '../../storage/action-rows.js';
import { Prefix, successor } from '../../storage/keyspace.js';
import { detached } from '../../storage/page.js';
import type { PagedStore } from '../../storage/paged-store.js';

/** The ring waits while this node reads, so one search passes over at most this many rows. */
const SLICE_ROWS = 5000;

/**
 * Finds failed work that no `onGiveUp` has handled. Handled jobs may pile up for years, so this class reads each of
 * them once, and afterwards follows the writes.
 */
export class UnhandledFailures {
  /** The store of the last search. The reference is weak, because a replaced store has to release its memory. */
  private searched: WeakRef<PagedStore> | undefined;
  /** The rows below this key have been read. */
  private cursor: string = Prefix.failure;
  /** The keys below the cursor whose failures are not handled. */
  private readonly keys = new Set<string>();

  /** @param searchAgain called when a search has stopped before the last row */
  constructor(
    private readonly store: () => PagedStore,
    private readonly searchAgain: () => void,
  ) {}

  /** @param writes lines from `writeLine` */
  applied(writes: readonly string[]): void {
    for (const write of writes) {
      if (write[0] !== Prefix.failure) continue;
      const [key, text] = write.split('\t') as [string, string?];
      if (text === undefined || parse(text).handled) this.keys.delete(key);
      else if (key < this.cursor) this.keys.add(detached(key));
    }
  }

  find(): ActionFailure | undefined {
    const store = this.store();
    if (store !== this.searched?.deref()) {
      this.searched = new WeakRef(store);
      this.cursor = Prefix.failure;
      this.keys.clear();
    }
    for (const key of this.keys) return parse(store.get(key)!);
    let rows = 0;
    for (const [key, text] of store.scan(Prefix.failure, this.cursor)) {
      const failure = parse(text);
      if (!failure.handled) return failure;
      this.cursor = detached(successor(key));
      if (++rows === SLICE_ROWS) return void this.searchAgain();
    }
    return undefined;
  }
}

function parse(text: string): ActionFailure {
  return JSON.parse(text) as ActionFailure;
}
