import { EventEmitter } from 'node:events';
import { CoterieError } from '@coterie/sdk';
import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import { CallWindow } from './call-window.js';
import { clientOf, idOf, idsOf, removeAll, type Client, type Node } from './client.js';
import type { RenewBelow } from './engine/cache.js';
import { numberOf } from './options.js';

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

/** keyv 5 and keyv 6 declare different results for `setMany` and `deleteMany`. */
// oxlint-disable-next-line typescript/no-explicit-any
export type BatchResult = any;

type Entry = Readonly<{ key: string; value: string; ttl?: number }>;

const isOutage = (error: unknown): boolean => !REFUSED.includes((error as CoterieError).code);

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
  private readonly writes = new CallWindow(isOutage);
  private readonly batchReads = new CallWindow(isOutage);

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
    const result = await this.writes
      .run(() => this.client.setCached(id, [key, text], ms, this.maxBytes), text?.length)
      .catch(async (error: CoterieError) => {
        // Callers of keyv rarely check the result, so a refused value must not leave the old one in the cache.
        if (!isOutage(error)) await this.client.remove('cache', id);
        throw error;
      });
    if (result === false)
      throw new CoterieError('COTERIE_E_CALL_FULL', "the value does not fit into the cache's budget");
    advice.set(this.client, result);
    return true;
  }

  async delete(key: string): Promise<boolean> {
    const id = this.idOf(key);
    return this.writes.run(() => this.client.remove('cache', id));
  }

  /** Reports a failure as an `error` event and as missing entries, because keyv 5 would not catch it. */
  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return Promise.all(keys.map((key) => this.batchReads.run(() => this.get(key)))).catch(
      (error: unknown) => {
        this.emit('error', error);
        return keys.map(() => undefined);
      },
    );
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((text) => text !== undefined);
  }

  /**
   * Undefined for keyv 5, which has set `namespace`, and which then calls `set` for each entry. Several of its versions
   * would pass keys without their namespace to this method, or values that are not serialised.
   */
  get setMany(): ((entries: readonly Entry[]) => Promise<BatchResult>) | undefined {
    return Object.hasOwn(this, 'namespace') ? undefined : (entries) => this.setEach(entries);
  }

  /** Resolves with a boolean for each key. keyv 5, which has set `namespace`, expects one boolean for all keys. */
  async deleteMany(keys: readonly string[]): Promise<BatchResult> {
    const results = await Promise.all(keys.map((key) => this.delete(key)));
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

  /** Resolves with a boolean for each entry. A refused entry causes an `error` event, and does not affect the others. */
  private async setEach(entries: readonly Entry[]): Promise<boolean[]> {
    const refusals: unknown[] = [];
    const refused = (error: unknown): boolean => {
      if (isOutage(error)) throw error;
      refusals.push(error);
      return false;
    };
    const results = await Promise.all(
      entries.map(({ key, value, ttl }) => this.set(key, value, ttl).catch(refused)),
    );
    for (const error of refusals) this.emit('error', error);
    return results;
  }

  private idOf(key: string): string {
    return idOf(this.namespace ?? '', key);
  }
}
