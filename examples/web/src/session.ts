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
  /** A request that began before a logout must not bring its session back, so these are only ever updated. */
  private readonly stored = new WeakSet<SessionData>();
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
      const row = await (performance.now() < this.leaseEnd
        ? this.client.session(id)
        : this.renewing(() => this.linearizable.session(id)));
      return row === undefined ? null : (JSON.parse(row.json) as SessionData);
    });
  }

  set(sid: string, data: SessionData, callback?: Callback): void {
    settle(callback, () => {
      const id = idOf(this.prefix, sid);
      const ttl = Math.ceil(ttlOf(data) * TTL_SLACK);
      return this.renewing(async () => {
        await this.client.saveSession(id, JSON.stringify(data), ttl, this.stored.has(data));
        if ('req' in data) this.stored.add(data);
      });
    });
  }

  override touch(sid: string, data: SessionData, callback?: Callback): void {
    settle(callback, async () => {
      const id = idOf(this.prefix, sid);
      const row = await this.client.session(id);
      const ttl = ttlOf(data);
      if (row !== undefined && row.ttl < ttl) await this.client.extendSession(id, Math.ceil(ttl * TTL_SLACK));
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
    this.stored.add(data);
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
