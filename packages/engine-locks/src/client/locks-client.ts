import { CoterieError, CsError, empty, type NodeId } from '@coterie/sdk';
import {
  Channel,
  Connections,
  ServiceError,
  checkDaemonOptions,
  isBusy,
  isLost,
  leavable,
  retry,
  unless,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkArgument, checkOptions } from '@coterie/sdk/portable';
import { ClaimState, DeniedReason, Flag, LockRequest, Purge, SERVICE, type Listing } from '../wire.js';
import { checkName } from './check-name.js';
import { lead, type LeadOptions, type Leadership } from './lead.js';
import { Link, modeName, type Leader } from './link.js';
import { LockManager } from './lock-manager.js';
import type { Lock, LockMode } from './lock.js';

const LOCKS = {
  service: SERVICE,
  plugin: '@coterie/engine-locks',
  requests: LockRequest,
  prepare: (connection: Connection) => new Link(connection),
};
const SIGNAL_OPTION = { signal: 'signal' } as const;
const LOCK_OPTIONS = {
  ...SIGNAL_OPTION,
  mode: ['exclusive', 'shared'],
  ifAvailable: 'flag',
  steal: 'flag',
  keep: 'flag',
} as const;

interface ClosingMember {
  beforeClose?(endWork: () => Promise<void> | undefined): () => void;
}

/** The address of the daemon, and the connect timeout. */
export type LocksConnectOptions = DaemonOptions;

export interface LockOptions {
  /** The mode in which to hold the lock. Default: `exclusive`. */
  readonly mode?: LockMode;
  /** If true, the request does not wait: the lock is granted either immediately or not at all. Default: false. */
  readonly ifAvailable?: boolean;
  /** If true, the request takes the lock from its holders, whose signals abort. Default false. */
  readonly steal?: boolean;
  /**
   * If true, the lock stays blocked when this program dies while holding it, or loses it. No other program can then
   * acquire the lock until someone calls {@link LocksClient.purge}. Use this option for a resource that an unfinished
   * change would leave damaged. Default: false.
   */
  readonly keep?: boolean;
  /** Aborts the wait for the lock. It has no effect once the program holds the lock. */
  readonly signal?: AbortSignal;
}

/** The options of a request that may complete without acquiring the lock. */
export type IfAvailable = LockOptions & { readonly ifAvailable: true };
/** The options of a request that waits until the lock is granted. */
export type Waits = LockOptions & { readonly ifAvailable?: false };

/** A program that holds a lock or waits for it. */
export interface LockInfo {
  readonly name: string;
  readonly mode: LockMode;
  readonly nodeId: NodeId;
  /** The program's process id on its node. Undefined if the daemon does not know it. */
  readonly pid: number | undefined;
}

export interface HeldLock extends LockInfo {
  /** The fencing token. */
  readonly fence: bigint;
  /** True if the holder acquired the lock with the option `keep`, and has since died or lost the lock. */
  readonly orphan: boolean;
}

export interface LockReport {
  readonly held: readonly HeldLock[];
  /** The waiting requests. The requests for each lock are listed in the order in which they will be granted. */
  readonly pending: readonly LockInfo[];
}

/**
 * A client for cluster-wide locks. All its locks share one connection, which is reopened on demand. If the connection
 * ends, the client loses the locks that it holds, and retries the requests that were waiting.
 */
export class LocksClient implements AsyncDisposable {
  /** Provides the same locks through the standard Web Locks API, as a replacement for `navigator.locks`. */
  readonly manager: LockManager = new LockManager({
    claim: (name, options) =>
      this.claim(name, options).catch((error: unknown) => {
        // Without quorum no lock is available.
        if (options.ifAvailable && isBusy(error)) return undefined;
        throw error;
      }),
    query: () => this.query(),
  });

  /** @internal Whether another program does the work under this client's locks, and has to be ended when one is lost. */
  runsProgram = false;

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel<Link>,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: LocksConnectOptions = {}): Promise<LocksClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections({ leases: true, ...daemon });
    const channel = await Channel.open(connections, { ...LOCKS, wait: daemon.wait }, signal);
    // A member may share the node of another process. That node keeps running, so it recalls no locks.
    const { member } = Object(daemon.open) as { member?: ClosingMember };
    const remove = member?.beforeClose?.(() => channel.state?.recall());
    if (remove !== undefined) connections.signal.addEventListener('abort', remove);
    return new LocksClient(connections, channel);
  }

  /**
   * Waits for a lock, calls `callback` with it, and releases the lock when `callback` has finished. Returns the
   * callback's result. The callback must stop its work when `lock.signal` aborts. With `ifAvailable`, `callback`
   * receives undefined if the lock cannot be granted immediately.
   * @throws CoterieError COTERIE_E_LOCK_LOST if the lock is lost before `callback` has finished. The method can also
   * throw the errors of {@link acquire}.
   */
  async request<T>(name: string, callback: (lock: Lock) => T | Promise<T>): Promise<T>;
  async request<T>(name: string, options: Waits, callback: (lock: Lock) => T | Promise<T>): Promise<T>;
  async request<T>(
    name: string,
    options: LockOptions,
    callback: (lock: Lock | undefined) => T | Promise<T>,
  ): Promise<T>;
  async request<T>(
    name: string,
    ...rest: [(lock: Lock) => T | Promise<T>] | [LockOptions, (lock: Lock) => T | Promise<T>]
  ): Promise<T> {
    const [options, callback] = rest.length === 1 ? [{}, rest[0]] : rest;
    checkArgument('callback', callback, 'function');
    const lock = await this.acquire(name, options);
    try {
      // With `ifAvailable` the callback has the type that takes undefined.
      const result = await callback(lock as Lock);
      lock?.signal.throwIfAborted();
      return result;
    } finally {
      await lock?.release();
    }
  }

  /**
   * Waits for a lock and returns it. Programs acquire a lock in the order in which they requested it. With
   * `ifAvailable`, the method returns undefined if another program holds the lock or is waiting for it.
   * @param name the lock's name, 1 to 255 bytes in UTF-8
   * @throws ServiceError NO_RESOURCES (too many locks are held or requested), NAME_TOO_LONG, INVALID_PARAM (the name is
   * empty) or TRY_AGAIN (`ifAvailable` is set and this partition has no quorum)
   * @throws CoterieError COTERIE_E_LOCK_ORPHAN if this request sets `keep`, and an earlier holder that also set `keep`
   * has died or lost the lock
   */
  async acquire(name: string, options: IfAvailable): Promise<Lock | undefined>;
  async acquire(name: string, options?: Waits): Promise<Lock>;
  async acquire(name: string, options: LockOptions): Promise<Lock | undefined>;
  async acquire(name: string, options: LockOptions = {}): Promise<Lock | undefined> {
    checkName(name);
    options = checkOptions(options, LOCK_OPTIONS, arguments.length > 2);
    // A program whose lock was stolen before it knew asks again. Two that steal from each other must not do so forever.
    for (let terms = options; ; terms = { ...options, steal: false }) {
      const lock = await this.claim(name, terms);
      if (lock !== 'stolen') return lock;
    }
  }

  /**
   * Returns the programs that hold or wait for the named lock, as this node knows them. Without a name, the report
   * covers all locks.
   */
  async query(name = '', options: { readonly signal?: AbortSignal } = {}): Promise<LockReport> {
    checkName(name);
    const { signal } = checkOptions(options, SIGNAL_OPTION, arguments.length > 2);
    const found = await this.use((link) => link.list(name, signal), signal);
    return {
      held: found
        .filter(({ state }) => state !== ClaimState.waits)
        .map((each) => ({ ...infoOf(each), fence: each.fence, orphan: each.state === ClaimState.orphan })),
      pending: found.filter(({ state }) => state === ClaimState.waits).map(infoOf),
    };
  }

  /**
   * Unblocks a lock by removing its orphans. An orphan is a holder that used the option `keep` and then died or lost
   * the lock. Returns false if the lock had no orphans.
   */
  async purge(name: string): Promise<boolean> {
    checkName(name);
    const purged = this.use(({ connection }) => connection.call(LockRequest.purge, Purge, { name }, empty));
    return await unless(
      false,
      [CsError.NOT_EXIST],
      purged.then(() => true),
    );
  }

  /**
   * Yields the lock's current holder, and then each new holder. Yields undefined while nobody holds the lock, or while
   * this partition has no quorum. A slow reader receives only the latest holder. The loop ends when the client is
   * closed, and throws if the daemon is gone.
   */
  leader(
    name: string,
    options: { readonly signal?: AbortSignal } = {},
  ): AsyncGenerator<Leader | undefined, void> {
    checkName(name);
    const { signal } = checkOptions(options, SIGNAL_OPTION, arguments.length > 2);
    const leaving = new AbortController();
    const either = signal === undefined ? leaving.signal : AbortSignal.any([leaving.signal, signal]);
    const steps = this.leaders(name, either, leaving.signal);
    return leavable(steps, () => Promise.resolve(leaving.abort()));
  }

  /**
   * Takes part in a leader election. The method waits for the lock and then calls `work`. If the lock is lost, the
   * method waits for it again. While the daemon is unreachable, the method keeps trying to reconnect.
   *
   * The promise resolves when `work` finishes while it still holds the lock, when `options.signal` aborts, or when the
   * client is closed.
   * @param work the leader's task. It must stop when its signal aborts, which happens when the lock is lost or
   * `options.signal` aborts.
   */
  async lead(name: string, work: Leadership): Promise<void>;
  async lead(name: string, options: LeadOptions, work: Leadership): Promise<void>;
  async lead(name: string, ...rest: [Leadership] | [LeadOptions, Leadership]): Promise<void> {
    const [options, work] = rest.length === 1 ? [{}, rest[0]] : rest;
    checkArgument('work', work, 'function');
    await lead(
      (signal) => this.acquire(name, { signal }),
      this.connections.signal,
      checkOptions(options, SIGNAL_OPTION),
      work,
    );
  }

  /** @internal The descriptor of the connection, on which all locks depend. */
  get descriptor(): number | undefined {
    return this.channel.connection.descriptor;
  }

  /** Releases all locks and disconnects. Waiting requests fail with COTERIE_E_CLIENT_CLOSED. */
  close(): Promise<void> {
    return this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async *leaders(
    name: string,
    signal: AbortSignal,
    leaving: AbortSignal,
  ): AsyncGenerator<Leader | undefined, void> {
    try {
      for (;;) {
        const { leaders, stop } = await retry(() => this.use((link) => link.watch(name, signal), signal), {
          timeout: Infinity,
          signal,
        });
        signal.addEventListener('abort', stop, { once: true });
        try {
          yield* leaders;
        } finally {
          signal.removeEventListener('abort', stop);
          stop();
        }
        signal.throwIfAborted();
        // The connection has ended: the daemon has to be asked again.
        if (!this.connections.closed) yield undefined;
      }
    } catch (error) {
      if (!leaving.aborted && !this.connections.closed) throw error;
    }
  }

  private async claim(name: string, options: LockOptions): Promise<Lock | 'stolen' | undefined> {
    const { mode = 'exclusive', signal } = options;
    const terms = { name, mode, flags: flagsOf(options), runsProgram: this.runsProgram };
    for (;;) {
      const outcome = await this.use((link) => link.claim(terms, signal), signal);
      if (outcome === DeniedReason.taken) return undefined;
      if (typeof outcome === 'number') throw refusal(name, outcome);
      if (outcome !== 'ended') return outcome;
    }
  }

  /** Claims and watches end with their connection, so each request can be repeated on the next one. */
  private async use<T>(request: (link: Link) => Promise<T>, signal?: AbortSignal): Promise<T> {
    try {
      return await this.channel.read((_, link) => request(link), signal);
    } catch (error) {
      // This client reports a daemon that is gone as COTERIE_E_CLIENT_ABSENT. An earlier attempt may have purged or
      // stolen a lock.
      throw isLost(error) && isLost(error.cause) ? error.cause : error;
    }
  }
}

function flagsOf({ ifAvailable, steal, keep }: LockOptions): number {
  return (ifAvailable ? Flag.ifAvailable : 0) | (steal ? Flag.steal : 0) | (keep ? Flag.keep : 0);
}

/** @param reason one of {@link DeniedReason} */
function refusal(name: string, reason: number): CoterieError {
  if (reason === DeniedReason.orphan)
    return new CoterieError('COTERIE_E_LOCK_ORPHAN', `lock ${name}: an earlier program died with it`);
  const error = reason === DeniedReason.noQuorum ? CsError.TRY_AGAIN : CsError.NO_RESOURCES;
  return new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `lock ${name}`);
}

function infoOf({ name, mode, nodeId, pid }: Listing): LockInfo {
  return { name, mode: modeName(mode), nodeId, pid: pid < 0 ? undefined : pid };
}
