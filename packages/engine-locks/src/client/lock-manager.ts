import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import type { HeldLock, LockInfo, LockOptions, LockReport } from './locks-client.js';
import type { Lock, LockMode } from './lock.js';
import { BARRIER, WebNames } from './web-names.js';

/** The options of the Web Locks API. */
export interface WebLockOptions {
  readonly mode?: LockMode;
  readonly ifAvailable?: boolean;
  readonly steal?: boolean;
  readonly signal?: AbortSignal;
}

/** A `Lock` of the Web Locks API. `fence` and `signal` are extensions, as in {@link Lock}. */
export interface WebLock {
  readonly name: string;
  readonly mode: LockMode;
  readonly fence: bigint;
  readonly signal: AbortSignal;
}

export interface WebLockInfo {
  readonly name: string;
  readonly mode: LockMode;
  /** Identifies the process by its node id and pid. All locks of one process therefore have the same `clientId`. */
  readonly clientId: string;
}

export interface LockManagerSnapshot {
  readonly held: WebLockInfo[];
  readonly pending: WebLockInfo[];
}

/** The operations that a {@link LockManager} needs from its client. */
export interface LockSource {
  /**
   * Acquires a lock. Returns undefined if `ifAvailable` is set and either the lock is taken or there is no quorum.
   * Returns `stolen` if the lock was stolen before the grant arrived.
   */
  claim(name: string, options: LockOptions): Promise<Lock | 'stolen' | undefined>;
  query(): Promise<LockReport>;
}

type Granted<T> = (lock: WebLock | null) => T | PromiseLike<T>;

/**
 * An implementation of the `LockManager` of the W3C Web Locks API whose locks apply to the whole cluster. You can use
 * it in place of `navigator.locks`.
 */
export class LockManager {
  private readonly names = new WebNames();

  /** Do not call this constructor directly. Use `LocksClient.manager` instead. */
  constructor(private readonly source: LockSource) {}

  /**
   * Waits for a lock, calls `callback`, and holds the lock until the callback's result has settled. With `ifAvailable`,
   * `callback` receives null if the lock cannot be granted immediately.
   * @throws DOMException AbortError as soon as the lock is stolen or otherwise lost
   * @throws DOMException NotSupportedError if the name starts with `-`, or if the options are incompatible
   */
  request<T>(name: string, callback: (lock: WebLock) => T | PromiseLike<T>): Promise<T>;
  request<T>(name: string, options: WebLockOptions, callback: Granted<T>): Promise<T>;
  async request<T>(...given: unknown[]): Promise<T> {
    const { name, options, callback } = parse<T>(given);
    using held = this.names.use(name);
    const lock = await this.source.claim(held.name, options);
    if (lock === undefined) return await callback(null);
    if (lock === 'stolen') throw broken(`lock ${name}: another program has stolen it`);
    let work: T | PromiseLike<T> | undefined;
    try {
      options.signal?.throwIfAborted();
      return await whileHeld(lock, () => (work = callback(webLock(name, lock))));
    } finally {
      // The promise rejects at once, but a node that stops keeps the lock until the callback has ended.
      if (lock.signal.aborted) void releaseAfter(work, lock);
      // The standard has released the lock for all agents when the promise settles.
      else await Promise.all([lock.release(), this.barrier()]);
    }
  }

  /**
   * Returns the held and pending locks of the whole cluster. The result reflects all earlier requests made through this
   * manager.
   */
  async query(): Promise<LockManagerSnapshot> {
    await this.barrier();
    const { held, pending } = await this.source.query();
    const shown = (all: readonly (LockInfo | HeldLock)[]): WebLockInfo[] =>
      all
        .filter(({ name }) => name !== BARRIER)
        .map(({ name, mode, nodeId, pid }) => ({
          name: this.names.decode(name),
          mode,
          clientId: `${nodeId}.${pid ?? 0}`,
        }));
    return { held: shown(held), pending: shown(pending) };
  }

  /** Resolves when all members have what this client has sent before, or when that cannot be known. */
  private async barrier(): Promise<void> {
    const lock = await this.source
      .claim(BARRIER, { mode: 'shared', ifAvailable: true })
      .catch(() => undefined);
    if (typeof lock === 'object') await lock.release();
  }
}

/** Converts and checks the arguments as Web IDL and the steps of `request()` do. */
function parse<T>(given: readonly unknown[]): { name: string; options: LockOptions; callback: Granted<T> } {
  const [first, dictionary, callback] = given.length < 3 ? [given[0], undefined, given[1]] : given;
  const name = `${first as string}`;
  if (dictionary !== undefined && dictionary !== null && Object(dictionary) !== dictionary)
    throw invalidArgument('the options must be an object');
  refuseUnknownOptions(dictionary ?? {}, ['mode', 'ifAvailable', 'steal', 'signal']);
  const { ifAvailable, mode: wanted = 'exclusive', signal, steal } = (dictionary ?? {}) as WebLockOptions;
  const mode: string = `${wanted}`;
  if (mode !== 'exclusive' && mode !== 'shared')
    throw invalidArgument('the mode must be "exclusive" or "shared"');
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw invalidArgument('the signal must be an AbortSignal');
  if (typeof callback !== 'function') throw invalidArgument('the callback must be a function');
  const unsupported = (what: string): DOMException => new DOMException(what, 'NotSupportedError');
  if (name.startsWith('-')) throw unsupported('names that start with "-" are reserved');
  if (steal && ifAvailable) throw unsupported('steal and ifAvailable are mutually exclusive');
  if (steal && mode !== 'exclusive') throw unsupported('steal needs the mode "exclusive"');
  if (signal && (steal || ifAvailable)) throw unsupported('a signal excludes steal and ifAvailable');
  signal?.throwIfAborted();
  const options = {
    mode,
    ifAvailable: Boolean(ifAvailable),
    steal: Boolean(steal),
    ...(signal && { signal }),
  } as const;
  return { name, options, callback: callback as Granted<T> };
}

/** The result of `work`. If the lock is lost before, it rejects without waiting for the work. */
function whileHeld<T>({ signal }: Lock, work: () => T | PromiseLike<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const lost = (): void => reject(broken((signal.reason as Error).message, signal.reason));
    if (signal.aborted) return lost();
    signal.addEventListener('abort', lost, { once: true });
    Promise.resolve(work()).then(resolve, reject);
  });
}

async function releaseAfter(work: unknown, lock: Lock): Promise<void> {
  await Promise.allSettled([work]);
  await lock.release().catch(() => undefined);
}

function broken(message: string, cause?: unknown): DOMException {
  return Object.assign(new DOMException(message, 'AbortError'), { cause });
}

function webLock(name: string, lock: Lock): WebLock {
  return Object.freeze({
    name,
    mode: lock.mode,
    signal: lock.signal,
    get fence(): bigint {
      return lock.fence;
    },
  });
}
