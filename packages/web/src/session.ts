/* oxlint-disable typescript/no-misused-promises -- a method returns a promise only to callers without a callback */
import type { DaemonOptions } from '@coterie/sdk/client';
import { invalidArgument } from '@coterie/sdk/portable';
import session, { type SessionData } from 'express-session';
import { checkOptions, clientOf, idOf, idsOf, removeAll, type Client } from './client.js';

/** A session is stored for this share longer, so only a few requests have to extend it. */
const TTL_SLACK = 0.01;
/** The other nodes evict none that was in their ring so recently, so they cannot have answered a logout without it. */
const LEASE_MS = 300;

export interface SessionOptions {
  /** Keeps the sessions of several applications apart. */
  readonly prefix?: string;
  /** The seconds for which a session lasts whose cookie has no expiry. Default: one day. */
  readonly ttl?: number;
}

type Callback<T = void> = (error: unknown, result?: T) => void;
type Identified = SessionData & { id: string };

/** Where a session was read or saved, and when it expires there, by the monotonic clock. */
interface Origin {
  readonly id: string;
  readonly deadline: number;
}

/** A store for express-session. Without a callback, each method returns a promise. */
export class SessionStore extends session.Store {
  private readonly client: Client;
  private readonly linearizable: Client;
  private readonly prefix: string;
  private readonly defaultTtlMs: number;
  /** These sessions are only ever updated, so that a request which began before a logout does not bring one back. */
  private readonly origins = new WeakMap<SessionData, Origin>();
  private leaseEnd = 0;

  /** @param node a member, or where the daemon is */
  constructor(node: DaemonOptions = {}, options: SessionOptions = {}) {
    super();
    checkOptions(options, ['prefix', 'ttl']);
    const { prefix = '', ttl = 86_400 } = options;
    if (!(ttl > 0 && ttl < Infinity)) throw invalidArgument(`ttl is a number of seconds, and not ${ttl}`);
    this.client = clientOf(node);
    this.linearizable = this.client.withOptions({ linearizable: true });
    this.prefix = prefix;
    this.defaultTtlMs = ttl * 1000;
  }

  get(sid: string): Promise<SessionData | null>;
  get(sid: string, callback: Callback<SessionData | null>): void;
  get(sid: string, callback?: Callback<SessionData | null>): unknown {
    return settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const now = performance.now();
      const row = await this.read(id);
      if (row === undefined) return null;
      // The extension protects the session from eviction. If it fails, the next request tries again.
      if (row.isUnused) this.client.extendSession(id, 0).catch(() => undefined);
      const data = JSON.parse(row.json) as SessionData;
      this.origins.set(data, { id, deadline: now + row.ttl });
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
      const mustExist = this.origins.get(data)?.id === id;
      await this.renewing(() => this.client.saveSession(id, JSON.stringify(data), ttl, mustExist, true));
      if ('req' in data) this.origins.set(data, { id, deadline: performance.now() + ttl });
    });
  }

  override touch(sid: string, data: SessionData): Promise<void>;
  override touch(sid: string, data: SessionData, callback?: Callback): void;
  override touch(sid: string, data: SessionData, callback?: Callback): unknown {
    return settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const ttl = this.ttlOf(data);
      if (ttl <= 0) return this.remove(id);
      const origin = this.origins.get(data);
      const remaining = origin?.id === id ? origin.deadline - performance.now() : Infinity;
      const isTooLong = remaining > ttl * (1 + 2 * TTL_SLACK);
      if (remaining < ttl || isTooLong)
        await this.renewing(() => this.client.extendSession(id, withSlack(ttl), isTooLong));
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
      for await (const id of idsOf((after) => this.linearizable.sessionIds(prefix, after)))
        sids.push(id.slice(prefix.length));
      return sids;
    });
  }

  override all(): Promise<Identified[]>;
  override all(callback: Callback<Identified[]>): void;
  override all(callback?: Callback<Identified[]>): unknown {
    return settle(callback, async () => {
      const prefix = idOf(this.prefix);
      const sessions: Identified[] = [];
      for await (const id of idsOf((after) => this.linearizable.sessionIds(prefix, after))) {
        const row = await this.read(id);
        if (row !== undefined)
          sessions.push({ ...(JSON.parse(row.json) as SessionData), id: id.slice(prefix.length) });
      }
      return sessions;
    });
  }

  /** express-session calls this with what `get` has found. */
  override createSession(...args: Parameters<session.Store['createSession']>): session.Session & SessionData {
    const data = super.createSession(...args);
    this.origins.set(data, this.origins.get(args[1]) ?? { id: idOf(this.prefix, data.id), deadline: 0 });
    return data;
  }

  private read(id: string): ReturnType<Client['session']> {
    return performance.now() < this.leaseEnd
      ? this.client.session(id)
      : this.renewing(() => this.linearizable.session(id));
  }

  private async remove(id: string): Promise<void> {
    await this.renewing(() => this.client.remove('sessions', id));
  }

  /** An answer through the ring proves that this node was in it when the call began. */
  private async renewing<T>(call: () => Promise<T>): Promise<T> {
    const began = performance.now();
    const result = await call();
    this.leaseEnd = Math.max(this.leaseEnd, began + LEASE_MS);
    return result;
  }

  private ttlOf(data: Partial<SessionData>): number {
    const { expires, originalMaxAge } = data.cookie ?? {};
    if (!expires) return this.defaultTtlMs;
    // A request's `expires` is outdated after an extension, until express-session resets it at the end of the request.
    const isOfRequest = 'req' in data && typeof originalMaxAge === 'number';
    const ttl = isOfRequest ? originalMaxAge : new Date(expires).getTime() - Date.now();
    return Number.isFinite(ttl) ? ttl : this.defaultTtlMs;
  }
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
