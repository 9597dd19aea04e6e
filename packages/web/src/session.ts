/* oxlint-disable typescript/no-misused-promises -- a method returns a promise only to callers without a callback */
import { CoterieError } from '@coterie/sdk';
import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import { Store, type Session, type SessionData } from 'express-session';
import { clientOf, idOf, idsOf, removeAll, type Client, type Node } from './client.js';
import { isSet, numberOf } from './options.js';

/** A session is stored for this share longer, so only a few requests have to extend it. */
const TTL_SLACK = 0.01;
/** With `evictIdle`, the requests of a session within this time share one write of its last use. */
const USE_PRECISION_MS = 1000;
const ENDLESS_MS = 100 * 365 * 24 * 3_600_000;

export interface SessionOptions {
  /** A key prefix that separates this application's sessions from the sessions of other applications. */
  readonly prefix?: string;
  /**
   * The lifetime, in seconds, of a session whose cookie has no expiry time. If you pass a function, it determines the
   * lifetime of every session, even if the cookie has an expiry time. Default: one day.
   */
  readonly ttl?: number | ((session: SessionData) => number);
  /**
   * If true, the store makes room for new sessions when its memory budget is full, by evicting the sessions that have
   * been idle longest. This requires more writes. Default: false.
   */
  readonly evictIdle?: boolean;
  /** If true, a session's lifetime is extended only when the session changes. Default: false. */
  readonly disableTouch?: boolean;
  /** If true, sessions never expire in the store. Default: false. */
  readonly disableTTL?: boolean;
  /** Converts sessions to and from text. Default: `JSON`. */
  readonly serializer?: {
    parse(text: string): SessionData | Promise<SessionData>;
    stringify(session: SessionData): string;
  };
}

type Callback<T = void> = (error: unknown, result?: T) => void;
type Identified = SessionData & { id: string };

/** Where a session was read or saved, and when it expires there, by the monotonic clock. */
interface Origin {
  readonly id: string;
  readonly deadline: number;
  /** The expiry of the cookie when the session was last saved. */
  readonly savedExpiry?: Date | undefined;
}

/** A store for express-session. Each method returns a promise if you call it without a callback. */
export class SessionStore extends Store {
  private readonly client: Client;
  private readonly prefix: string;
  private readonly ttl: NonNullable<SessionOptions['ttl']>;
  private readonly serializer: NonNullable<SessionOptions['serializer']>;
  private readonly evictsIdle: boolean;
  /** These sessions are only ever updated, so that a request which began before a logout does not bring one back. */
  private readonly origins = new WeakMap<SessionData, Origin>();

  /** @param node a member, the promise that `join` returns, or the address of a daemon. Default: the local daemon. */
  constructor(
    node: Node = {},
    private readonly options: SessionOptions = {},
  ) {
    super();
    refuseUnknownOptions(options, ['prefix', 'ttl', 'evictIdle', 'disableTouch', 'disableTTL', 'serializer']);
    const { prefix = '', ttl, serializer, evictIdle } = options;
    // As in connect-redis, 0 and the NaN of an unset variable select the default.
    this.ttl = typeof ttl === 'function' ? ttl : numberOf(ttl || 86_400);
    if (typeof this.ttl === 'number' && !(this.ttl > 0 && this.ttl < Infinity))
      throw invalidArgument(`ttl is a number of seconds, and not ${String(ttl)}`);
    this.client = clientOf(node);
    this.prefix = prefix;
    this.serializer = serializer ?? JSON;
    this.evictsIdle = String(evictIdle) === 'true';
  }

  get(sid: string): Promise<SessionData | null>;
  get(sid: string, callback: Callback<SessionData | null>): void;
  get(sid: string, callback?: Callback<SessionData | null>): unknown {
    return settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const now = performance.now();
      const row = await this.client.session(id);
      if (row === undefined) return null;
      // The extension protects the session from eviction. If it fails, the next request tries again.
      if (row.isUnused || (this.evictsIdle && row.idleMs > USE_PRECISION_MS))
        this.client.extendSession(id, 0, false, this.evictsIdle).catch(() => undefined);
      const data = await this.serializer.parse(row.json);
      this.origins.set(data, { id, deadline: now + row.ttl, savedExpiry: this.renewCookie(data, row.ttl) });
      return data;
    });
  }

  set(sid: string, data: SessionData): Promise<void>;
  set(sid: string, data: SessionData, callback?: Callback): void;
  set(sid: string, data: SessionData, callback?: Callback): unknown {
    return settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const ttl = withSlack(this.ttlOf(data));
      if (ttl <= 0) return this.remove(id);
      const origin = this.origins.get(data);
      const text = this.serializer.stringify(data);
      const deadline = performance.now() + ttl;
      const isSaved = await this.client.saveSession(id, text, ttl, origin?.id === id, true, this.evictsIdle);
      // After the expiry, a missing row does not prove a logout, because a full budget evicts the marker.
      if (isSaved === false && origin?.deadline && performance.now() >= origin.deadline)
        throw new CoterieError(
          'COTERIE_E_CALL_FAILED',
          'the session was not saved: it has expired, or its user has logged out',
        );
      if ('req' in data) this.origins.set(data, { id, deadline });
    });
  }

  override touch(sid: string, data: SessionData): Promise<void>;
  override touch(sid: string, data: SessionData, callback?: Callback): void;
  override touch(sid: string, data: SessionData, callback?: Callback): unknown {
    return settle(callback, async () => {
      if (isSet(this.options.disableTouch)) return;
      const id = idOf(this.prefix, sid);
      const ttl = this.ttlOf(data);
      if (ttl <= 0) return this.remove(id);
      const origin = this.origins.get(data);
      const remaining = origin?.id === id ? origin.deadline - performance.now() : Infinity;
      const isTooLong = remaining > ttl * (1 + 2 * TTL_SLACK);
      if (remaining < ttl || isTooLong)
        await this.client.extendSession(id, withSlack(ttl), isTooLong, this.evictsIdle);
    });
  }

  destroy(sid: string): Promise<void>;
  destroy(sid: string, callback?: Callback): void;
  destroy(sid: string, callback?: Callback): unknown {
    return settle(callback, () => this.remove(idOf(this.prefix, sid)));
  }

  override clear(): Promise<void>;
  override clear(callback?: Callback): void;
  override clear(callback?: Callback): unknown {
    return settle(callback, () => removeAll(this.client, 'sessions', idOf(this.prefix)));
  }

  override length(): Promise<number>;
  override length(callback: Callback<number>): void;
  override length(callback?: Callback<number>): unknown {
    return settle(callback, async () => (await this.ids()).length);
  }

  ids(): Promise<string[]>;
  ids(callback: Callback<string[]>): void;
  ids(callback?: Callback<string[]>): unknown {
    return settle(callback, async () => {
      const prefix = idOf(this.prefix);
      const sids: string[] = [];
      for await (const id of idsOf((after) => this.client.sessionIds(prefix, after)))
        sids.push(id.slice(prefix.length));
      return sids;
    });
  }

  override all(): Promise<Identified[]>;
  override all(callback: Callback<Identified[]>): void;
  override all(callback?: Callback<Identified[]>): unknown {
    return settle(callback, async () => {
      const sessions: Identified[] = [];
      for (const id of await this.ids()) {
        // A long id is abbreviated already, and `idOf` would abbreviate it a second time.
        const row = await this.client.session(idOf(this.prefix) + id);
        if (row === undefined) continue;
        const data = await this.serializer.parse(row.json);
        this.renewCookie(data, row.ttl);
        sessions.push({ ...data, id });
      }
      return sessions;
    });
  }

  /** Creates the session object for a request. express-session calls this method with the data that `get` returned. */
  override createSession(...args: Parameters<Store['createSession']>): Session & SessionData {
    const origin = this.origins.get(args[1]);
    // Without `rolling`, the browser's cookie still has the saved expiry, and `cookie.maxAge` has to agree with it.
    if (origin?.savedExpiry && origin.savedExpiry.getTime() > Date.now())
      args[1].cookie.expires = origin.savedExpiry;
    const data = super.createSession(...args);
    this.origins.set(data, origin ?? { id: idOf(this.prefix, data.id), deadline: 0 });
    return data;
  }

  /**
   * Updates the cookie's expiry after `touch`, which does not write the data. Otherwise `set` would end the session at
   * the outdated time. Returns the expiry that it has replaced.
   */
  private renewCookie({ cookie }: Partial<SessionData>, ttl: number): Date | undefined {
    if (!cookie?.expires || typeof this.ttl === 'function') return undefined;
    const saved = new Date(cookie.expires);
    const remaining = saved.getTime() - Date.now();
    const maxAge = cookie.originalMaxAge ?? ttl;
    const isEndless = isSet(this.options.disableTTL);
    // The slack of a save is no extension.
    if (!(isEndless ? remaining <= 0 : Math.abs(ttl - remaining) > 1.5 * TTL_SLACK * maxAge))
      return undefined;
    const expires = new Date(Date.now() + (isEndless ? maxAge : ttl / (1 + TTL_SLACK)));
    cookie.expires = cookie.expires instanceof Date ? expires : (expires.toISOString() as never);
    return saved;
  }

  private async remove(id: string): Promise<void> {
    await this.client.remove('sessions', id);
  }

  private ttlOf(data: SessionData): number {
    const ms =
      typeof this.ttl === 'function' ? this.ttl(data) * 1000 || 0 : ttlOfCookie(data, this.ttl * 1000);
    return isSet(this.options.disableTTL) && ms > 0 ? ENDLESS_MS : Math.min(ms, ENDLESS_MS);
  }
}

function ttlOfCookie(data: Partial<SessionData>, defaultMs: number): number {
  const { expires, originalMaxAge } = data.cookie ?? {};
  if (!expires) return defaultMs;
  // A request's `expires` is outdated after an extension, until express-session resets it at the end of the request.
  const isOfRequest = 'req' in data && typeof originalMaxAge === 'number';
  const ttl = isOfRequest ? originalMaxAge : new Date(expires).getTime() - Date.now();
  return Number.isFinite(ttl) ? ttl : defaultMs;
}

function withSlack(ttl: number): number {
  return Math.ceil(ttl * (1 + TTL_SLACK));
}

function settle<T>(callback: Callback<T> | undefined, work: () => Promise<T>): Promise<T> | undefined {
  const promise = work();
  // The error handler also covers callers such as `request.session.destroy()`, which ignore the promise.
  promise.then(
    (result) => callback?.(null, result),
    (error: unknown) => callback?.(error),
  );
  return callback === undefined ? promise : undefined;
}
