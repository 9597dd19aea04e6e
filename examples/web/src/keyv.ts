import type { DaemonOptions } from '@coterie/sdk/client';
import { clientOf, idOf, removeAll, type Client } from './client.js';

/** Even a small node then has room for sessions and limits. */
const DEFAULT_MAX_BYTES = 16 * 1024 * 1024;
const MAX_TTL_MS = 100 * 365 * 24 * 3_600_000;

/** A storage adapter for keyv 5 and 6. Give each `Keyv` its own. */
export class KeyvStore {
  /** keyv 5 sets this. keyv 6 puts it into the keys. */
  namespace: string | undefined;
  /** keyv 5 requires this, and looks for the name of a known database in `url`. */
  readonly opts = { url: '' };
  private readonly client: Client;
  private readonly maxBytes: number;

  /** @param node a member, or where the daemon is */
  constructor(
    node: DaemonOptions = {},
    { maxBytes = DEFAULT_MAX_BYTES }: { readonly maxBytes?: number } = {},
  ) {
    if (!(maxBytes >= 0)) throw new TypeError(`maxBytes is a number of bytes, and not ${maxBytes}`);
    this.client = clientOf(node);
    this.maxBytes = maxBytes;
  }

  async get(key: string): Promise<string | undefined> {
    return (await this.client.cached(this.idOf(key)))?.[1];
  }

  async set(key: string, text: string, ttl = Infinity): Promise<boolean> {
    const ms = Math.max(0, Math.min(Math.ceil(ttl), MAX_TTL_MS));
    if (await this.client.setCached(this.idOf(key), [key, text], ms, this.maxBytes)) return true;
    throw new RangeError(`the cache is full: raise maxBytes (${this.maxBytes}), or shorten the ttl`);
  }

  async delete(key: string): Promise<boolean> {
    return this.client.remove('cache', this.idOf(key));
  }

  async clear(): Promise<void> {
    return removeAll(this.client, 'cache', this.namespace ?? '');
  }

  async *iterator(): AsyncGenerator<readonly [key: string, text: string], void> {
    let ids: string[] = [];
    do {
      ids = await this.client.cachedIds(this.idOf(''), ids.at(-1) ?? null);
      for (const id of ids) {
        const entry = await this.client.cached(id);
        if (entry !== undefined) yield entry;
      }
    } while (ids.length > 0);
  }

  /** keyv passes on a numeric key as it is. */
  private idOf(key: unknown): string {
    return idOf(this.namespace ?? '', String(key));
  }
}
