import { CoterieError } from '@coterie/sdk';
import { AsyncQueue } from '@coterie/sdk/portable';
import '../errors.js';

/** Several programs can hold a lock as `shared`, or one as `exclusive`. */
export type LockMode = 'shared' | 'exclusive';

/** The request of another program that waits for a lock. */
export interface Wish {
  readonly mode: LockMode;
}

/** The maximum number of waiters that a lock remembers for {@link Lock.wanted}. */
const MAX_WAITERS = 100;

/** What a lock needs of its connection. */
export interface LockOwner {
  /** Releases the lock. Resolves when the daemon has confirmed that. */
  release(): Promise<void>;
}

/**
 * A lock that this program holds, until it releases or loses it. The lock is lost when the node is cut off from the
 * majority of the cluster, when the connection to the daemon ends, when the daemon stops sending heartbeats, or when
 * another program steals it.
 */
export class Lock implements AsyncDisposable {
  private readonly losing = new AbortController();
  private readonly waiters: Wish[] = [];
  private readonly feeds = new Set<AsyncQueue<Wish>>();
  private released: Promise<void> | undefined;

  private number: bigint;
  /**
   * @internal Milliseconds from the loss until another program may get the lock. Undefined if one may already hold it.
   */
  grace: number | undefined;

  /** Use `LocksClient.acquire` or `request`. */
  constructor(
    private readonly owner: LockOwner,
    readonly name: string,
    readonly mode: LockMode,
    fence: bigint,
  ) {
    this.number = fence;
  }

  /**
   * The fencing token. Each later grant has a higher one. Send it along with everything that you write under the lock:
   * if the resource rejects tokens lower than the highest it has seen, stale writes of an earlier holder do no harm.
   * The token grows when the nodes of the cluster change, so read it each time.
   */
  get fence(): bigint {
    return this.number;
  }

  /**
   * Aborts when the lock is lost. `reason` is a CoterieError COTERIE_E_LOCK_LOST. It does not abort after
   * {@link release}.
   */
  get signal(): AbortSignal {
    return this.losing.signal;
  }

  /**
   * Yields once for each program that waits for this lock, including those already waiting. Up to 100 are buffered. The
   * loop ends when this program no longer holds the lock.
   */
  wanted(): AsyncIterableIterator<Wish, undefined> {
    const feed = new AsyncQueue<Wish>();
    for (const waiter of this.waiters) feed.push(waiter, MAX_WAITERS);
    if (this.released !== undefined || this.signal.aborted) feed.end();
    else this.feeds.add(feed);
    return feed;
  }

  /** Releases the lock. Resolves when the daemon has confirmed that, or when the lock was lost anyway. */
  release(): Promise<void> {
    this.endFeeds();
    this.released ??= this.signal.aborted ? Promise.resolve() : this.owner.release();
    return this.released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** @internal */
  renumber(fence: bigint): void {
    this.number = fence;
  }

  /** @internal Another program waits for the lock. */
  want(waiter: Wish): void {
    this.waiters.push(waiter);
    if (this.waiters.length > MAX_WAITERS) this.waiters.shift();
    for (const feed of this.feeds) feed.push(waiter, MAX_WAITERS);
  }

  /** @internal The program no longer has the lock. */
  lose(why: string, cause?: Error, grace?: number): void {
    if (this.released !== undefined) return;
    this.grace = grace;
    this.endFeeds();
    this.losing.abort(new CoterieError('COTERIE_E_LOCK_LOST', `lock ${this.name}: ${why}`, { cause }));
  }

  private endFeeds(): void {
    for (const feed of this.feeds) feed.end();
    this.feeds.clear();
  }
}
