import { EventEmitter } from 'node:events';
import { CoterieError } from '@coterie/sdk';
import { invalidArgument } from '@coterie/sdk/portable';
import { clientOf, idOf, idsOf, removeAll, type Client, type Node } from './client.js';
import type { RenewBelow } from './engine/cache.js';
import { checkOptions, numberOf } from './options.js';

const MAX_TTL_MS = 100 * 365 * 24 * 3_600_000;
const REFUSED = [
  'COTERIE_E_CALL_INVALID',
  'COTERIE_E_CALL_TOO_LARGE',
  'COTERIE_E_CALL_FULL',
  'COTERIE_E_CALL_MEMORY',
];

export interface KeyvOptions {
  /** Reduces the memory budget that all caches share to this number of bytes. */
  readonly maxBytes?: number;
}

/** The engine's last advice to each client. All caches compete for one budget, so their stores share it. */
const advice = new WeakMap<Client, RenewBelow>();

/**
 * A storage adapter for keyv 5 and 6. Create a separate store for each `Keyv` instance. The class extends
 * `EventEmitter` only because keyv's types require an `on` method.
 */
export class KeyvStore extends EventEmitter {
  /** The namespace of the keys, which keyv 5 sets. keyv 6 includes the namespace in each key instead. */
  namespace: string | undefined;
  /** Declares a dialect that keyv 5 knows, because keyv 5 offers `iterator` only for known dialects. */
  readonly opts: object = { dialect: 'redis', url: '' };
  private readonly client: Client;
  private readonly maxBytes: number;

  /** @param node a member, the promise that `join` returns, or the address of a daemon. Default: the local daemon. */
  constructor(node: Node = {}, options: KeyvOptions = {}) {
    super();
    checkOptions(options, ['maxBytes']);
    const { maxBytes = Number.MAX_SAFE_INTEGER } = options;
    if (!(maxBytes >= 0)) throw invalidArgument(`maxBytes is a number of bytes, and not ${maxBytes}`);
    this.client = clientOf(node);
    this.maxBytes = maxBytes;
  }

  async get(key: string): Promise<string | undefined> {
    const { client } = this;
    const id = this.idOf(key);
    const entry = await client.cached(id);
    if (entry === undefined) return undefined;
    const [, text, timer] = entry;
    const renewBelow = advice.get(client);
    // A renewal that fails only lets the entry be evicted earlier.
    if (typeof renewBelow === 'number' && timer < renewBelow)
      client.renewCached(id, timer, this.maxBytes).then(
        (next) => advice.set(client, next),
        () => undefined,
      );
    return text;
  }

  async set(key: string, text: string, ttl?: number): Promise<boolean> {
    const given = numberOf(ttl || 0);
    if (Number.isNaN(given)) throw invalidArgument(`ttl is a number of milliseconds, and not ${ttl}`);
    // As in @keyv/redis, an entry without a ttl, or with 0 or NaN, does not expire.
    const ms = Math.max(0, Math.min(Math.ceil(given || Infinity), MAX_TTL_MS));
    const id = this.idOf(key);
    const result = await this.client
      .setCached(id, [key, text], ms, this.maxBytes)
      .catch(async (error: CoterieError) => {
        // Callers of keyv rarely check the result, so a refused value must not leave the old one in the cache.
        if (REFUSED.includes(error.code)) await this.client.remove('cache', id);
        throw error;
      });
    if (result === false)
      throw new CoterieError('COTERIE_E_CALL_FULL', "the value does not fit into the cache's budget");
    advice.set(this.client, result);
    return true;
  }

  async delete(key: string): Promise<boolean> {
    return this.client.remove('cache', this.idOf(key));
  }

  async clear(): Promise<void> {
    return removeAll(this.client, 'cache', this.idOf(''));
  }

  async *iterator(): AsyncGenerator<readonly [key: string, text: string], void> {
    for await (const id of idsOf((after) => this.client.cachedIds(this.idOf(''), after))) {
      const entry = await this.client.cached(id);
      if (entry !== undefined) yield [entry[0], entry[1]];
    }
  }

  private idOf(key: string): string {
    return idOf(this.namespace ?? '', key);
  }
}
