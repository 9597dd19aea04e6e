import { EventEmitter } from 'node:events';
import { CoterieError } from '@coterie/sdk';
import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import { clientOf, idOf, idsOf, removeAll, type Client, type Node } from './client.js';
import type { RenewBelow } from './engine/cache.js';
import { numberOf } from './options.js';

const MAX_TTL_MS = 100 * 365 * 24 * 3_600_000;
/** A batch makes calls of at most this size at a time, so that none of them times out while it waits for the others. */
const SLICE_CHARS = 4 * 2 ** 20;
const MIN_CALL_CHARS = 2048;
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

/** keyv 5 and keyv 6 declare different results for `setMany` and `deleteMany`. */
// oxlint-disable-next-line typescript/no-explicit-any
export type BatchResult = any;

/** The engine's last advice to each client. All caches compete for one budget, so their stores share it. */
const advice = new WeakMap<Client, RenewBelow>();

/**
 * A storage adapter for keyv 5 and 6. Create a separate store for each `Keyv` instance. The class extends
 * `EventEmitter` to report the errors of batches. It has no method `has`, because keyv 6 would then use other keys.
 */
export class KeyvStore extends EventEmitter {
  /** The namespace of the keys, which keyv 5 sets. keyv 6 includes the namespace in each key instead. */
  declare namespace: string | undefined;
  /** Declares a dialect that keyv 5 knows, because keyv 5 offers `iterator` only for known dialects. */
  readonly opts: object = { dialect: 'redis', url: '' };
  private readonly client: Client;
  private readonly maxBytes: number;

  /** @param node a member, the promise that `join` returns, or the address of a daemon. Default: the local daemon. */
  constructor(node: Node = {}, options: KeyvOptions = {}) {
    super();
    refuseUnknownOptions(options, ['maxBytes']);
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

  /** Reports a failure as an `error` event and as missing entries, because keyv 5 would not catch it. */
  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return inSlices(keys, (key) => this.get(key)).catch((error: unknown) => {
      this.emit('error', error);
      return keys.map(() => undefined);
    });
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((text) => text !== undefined);
  }

  /** Resolves with a boolean for each entry. A refused entry causes an `error` event, and does not affect the others. */
  async setMany(entries: readonly { key: string; value: string; ttl?: number }[]): Promise<BatchResult> {
    const refusals: CoterieError[] = [];
    const refused = (error: CoterieError): boolean => {
      if (!REFUSED.includes(error.code)) throw error;
      refusals.push(error);
      return false;
    };
    const results = await inSlices(
      entries,
      ({ key, value, ttl }) => this.set(key, value, ttl).catch(refused),
      ({ value }) => value?.length,
    );
    for (const error of refusals) this.emit('error', error);
    return results;
  }

  /** Resolves with a boolean for each key. keyv 5, which has set `namespace`, expects one boolean for all keys. */
  async deleteMany(keys: readonly string[]): Promise<BatchResult> {
    const results = await inSlices(keys, (key) => this.delete(key));
    return 'namespace' in this ? results.every(Boolean) : results;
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

/** Makes the calls of each slice concurrently, so that the client sends them together. Stops after a failure. */
async function inSlices<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
  charsOf?: (item: Item) => number,
): Promise<Result[]> {
  const results: Result[] = [];
  while (results.length < items.length) {
    const calls: Promise<Result>[] = [];
    for (let at = results.length, chars = 0; at < items.length && chars < SLICE_CHARS; at++) {
      chars += Math.max(MIN_CALL_CHARS, charsOf?.(items[at]!) ?? 0);
      calls.push(call(items[at]!));
    }
    results.push(...(await Promise.all(calls)));
  }
  return results;
}
