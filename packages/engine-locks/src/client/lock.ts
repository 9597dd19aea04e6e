import { CoterieError } from '@coterie/sdk';
import { AsyncQueue } from '@coterie/sdk/portable';
import '../errors.js';
import { PROGRAM_GRACE_MS, STOP_GRACE_MS } from '../timing.js';

/**
 * The mode of a lock. Several programs can hold a `shared` lock at the same time, but only one program can hold an
 * `exclusive` lock.
 */
export type LockMode = 'shared' | 'exclusive';

/** The request of another program that waits for a lock. */
export interface Wish {
  readonly mode: LockMode;
}

/** The maximum number of waiters that a lock remembers for {@link Lock.wanted}. */
const MAX_WAITERS = 100;

/** The operations that a lock needs from its connection. */
export interface LockOwner {
  /** Releases the lock. The promise resolves when the daemon has confirmed the release. */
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
  private isLost = false;
  /** @internal The time, as by `performance.now`, at which a program that runs under the lock has to be killed. */
  deadline = Infinity;

  /** Do not call this constructor directly. Use `LocksClient.acquire` or `LocksClient.request` instead. */
  constructor(
    private readonly owner: LockOwner,
    readonly name: string,
    readonly mode: LockMode,
    fence: bigint,
  ) {
    this.number = fence;
  }

  /**
   * The fencing token. Each later grant of the lock receives a higher token. Send the token with every write that you
   * make while you hold the lock. If the resource rejects tokens that are lower than the highest token it has seen,
   * late writes from an earlier holder cannot do harm. The token increases when the cluster's membership changes, so
   * read this property again for each write.
   */
  get fence(): bigint {
    return this.number;
  }

  /**
   * Aborts when the lock is lost, with a CoterieError COTERIE_E_LOCK_LOST as its `reason`. It also aborts when
   * the node begins to stop. The node then waits up to 5 s for {@link release}, so call it once your work has ended. The
   * signal does not abort after {@link release}.
   */
  get signal(): AbortSignal {
    return this.losing.signal;
  }

  /**
   * Yields one item for each program that waits for this lock, including programs that are already waiting. Up to 100
   * items are buffered. The loop ends when this program no longer holds the lock.
   */
  wanted(): AsyncIterableIterator<Wish, undefined> {
    const feed = new AsyncQueue<Wish>();
    for (const waiter of this.waiters) feed.push(waiter, MAX_WAITERS);
    if (this.released !== undefined || this.signal.aborted) feed.end();
    else this.feeds.add(feed);
    return feed;
  }

  /**
   * Releases the lock. The promise resolves when the daemon has confirmed the release, or when the lock has been lost.
   */
  release(): Promise<void> {
    this.endFeeds();
    this.released ??= this.isLost ? Promise.resolve() : this.owner.release();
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
  lose(why: string, cause?: Error, grace: number = Infinity): void {
    this.isLost = true;
    this.abort(why, cause, Math.min(grace / 2, PROGRAM_GRACE_MS));
  }

  /** @internal The node is stopping. The program has the lock until it releases it, or until the connection ends. */
  recall(): void {
    this.abort('its node is stopping', undefined, STOP_GRACE_MS);
  }

  private abort(why: string, cause: Error | undefined, graceMs: number): void {
    if (this.released !== undefined) return;
    this.deadline = Math.min(this.deadline, performance.now() + graceMs);
    this.endFeeds();
    this.losing.abort(new CoterieError('COTERIE_E_LOCK_LOST', `lock ${this.name}: ${why}`, { cause }));
  }

  private endFeeds(): void {
    for (const feed of this.feeds) feed.end();
    this.feeds.clear();
  }
}
