import type { DaemonOptions } from '@coterie/sdk/client';
import session, { type SessionData } from 'express-session';
import { clientOf, idOf, removeAll, type Client } from './client.js';

/** The lifetime of a session whose cookie has no `maxAge`. */
const DEFAULT_TTL_MS = 24 * 3_600_000;
/** A session is stored for this much longer, so only a few requests have to extend it. */
const TTL_SLACK = 1.01;
/** The other nodes evict none that was in their ring so recently, so they cannot have answered a logout without it. */
const LEASE_MS = 300;

type Callback<T = void> = (error: unknown, result?: T) => void;

/** A store for express-session. */
export class SessionStore extends session.Store {
  private readonly client: Client;
  private readonly linearizable: Client;
  private readonly prefix: string;
  /**
   * When each session that was read or saved expires, by the monotonic clock. These are only ever updated, so that a
   * request which began before a logout does not bring its session back.
   */
  private readonly expiries = new WeakMap<SessionData, number>();
  private leaseEnd = 0;

  /** @param node a member, or where the daemon is */
  constructor(node: DaemonOptions = {}, { prefix = '' }: { readonly prefix?: string } = {}) {
    super();
    this.client = clientOf(node);
    this.linearizable = this.client.withOptions({ linearizable: true });
    this.prefix = prefix;
  }

  get(sid: string, callback: Callback<SessionData | null>): void {
    settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const now = performance.now();
      const row = await (now < this.leaseEnd
        ? this.client.session(id)
        : this.renewing(() => this.linearizable.session(id)));
      if (row === undefined) return null;
      const data = JSON.parse(row.json) as SessionData;
      this.expiries.set(data, now + row.ttl);
      return data;
    });
  }

  set(sid: string, data: SessionData, callback?: Callback): void {
    settle(callback, () => {
      const id = idOf(this.prefix, sid);
      const ttl = Math.ceil(ttlOf(data) * TTL_SLACK);
      return this.renewing(async () => {
        await this.client.saveSession(id, JSON.stringify(data), ttl, this.expiries.has(data));
        if ('req' in data) this.expiries.set(data, performance.now() + ttl);
      });
    });
  }

  override touch(sid: string, data: SessionData, callback?: Callback): void {
    settle(callback, async () => {
      const ttl = ttlOf(data);
      if ((this.expiries.get(data) ?? 0) < performance.now() + ttl)
        await this.client.extendSession(idOf(this.prefix, sid), Math.ceil(ttl * TTL_SLACK));
    });
  }

  destroy(sid: string, callback?: Callback): void {
    settle(callback, async () => void (await this.client.remove('sessions', idOf(this.prefix, sid))));
  }

  override clear(callback?: Callback): void {
    settle(callback, () => removeAll(this.client, 'sessions', this.prefix));
  }

  /** express-session calls this with what `get` has found. */
  override createSession(...args: Parameters<session.Store['createSession']>): session.Session & SessionData {
    const data = super.createSession(...args);
    this.expiries.set(data, this.expiries.get(args[1]) ?? 0);
    return data;
  }

  /** An answer through the ring proves that this node was in it when the call began. */
  private async renewing<T>(call: () => Promise<T>): Promise<T> {
    const began = performance.now();
    const result = await call();
    this.leaseEnd = Math.max(this.leaseEnd, began + LEASE_MS);
    return result;
  }
}

/** The stored `expires` is outdated after an extension, and express-session resets it only at the end of a request. */
function ttlOf({ cookie }: Partial<SessionData>): number {
  const remaining = cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : DEFAULT_TTL_MS;
  return Math.max(0, cookie?.originalMaxAge ?? remaining);
}

function settle<T>(callback: Callback<T> | undefined, work: () => Promise<T>): void {
  work().then(
    (result) => callback?.(null, result),
    (error: unknown) => callback?.(error),
  );
}
