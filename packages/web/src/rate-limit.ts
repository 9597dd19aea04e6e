import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import type { ClientRateLimitInfo, Options, Store } from 'express-rate-limit';
import { clientOf, idOf, removeAll, type Client, type Node } from './client.js';
import { claimPrefix, defaultPrefixOf } from './default-prefix.js';
import { sharedPrefix } from './engine/shared-counters.js';
import { numberOf } from './options.js';

/** The engine's time runs up to this share faster or slower while it corrects a drift. */
const DRIFT = 0.01;
/** Further keys at their limit are not remembered, so their requests are counted by writes. */
const MAX_EXHAUSTED_KEYS = 20_000;

export interface RateLimitOptions {
  /**
   * A key prefix that separates this limiter's counts from the counts of other limiters. By default, the prefix is made
   * of the limiter's `windowMs` and `limit`, so only limiters that agree in both share their counts. A prefix
   * is required if two limiters have the same window, and different functions with the same source code as their limit.
   */
  readonly prefix?: string;
  /**
   * If true, the store does not reserve hits in advance. Each admitted request then requires one write to the cluster.
   * Default: false.
   */
  readonly exact?: boolean;
}

/** Hits that the cluster has counted already, and that only this replica may hand out. */
interface Block {
  next: number;
  readonly last: number;
  /** By the monotonic clock, and never later than the end of the window. */
  readonly deadline: number;
  readonly resetTime: Date;
}

/** A window in which a key has reached its limit. */
interface Exhausted {
  /** In the engine's time. It identifies the window. */
  readonly expires: number;
  /** By the monotonic clock, and never earlier than the end of the window. */
  readonly deadline: number;
  /** The refused hits, which only this replica has counted. */
  refused: number;
}

/**
 * A store for express-rate-limit. Each hit receives a unique number in the cluster, so the limit applies to all
 * replicas together.
 */
export class RateLimitStore implements Store {
  private readonly client: Client;
  private readonly givenPrefix: string | undefined;
  /** Undefined until the library calls `init`. */
  private defaultPrefix: string | undefined;
  private readonly isExact: boolean;
  private readonly blocks = new Map<string, Block>();
  private readonly exhausted = new Map<string, Exhausted>();
  /** The keys for which a block is in flight. A second one would be wasted. */
  private readonly reserving = new Set<string>();
  private windowMs = 60_000;
  /** express-rate-limit only logs an error of `init`, so each request gets it too. */
  private invalid: Error | undefined;
  /** Undefined if every hit has to be counted: for a function, or for the limit 0 of express-slow-down. */
  private limit: number | undefined;
  private sweepAt = 0;

  /** @param node a member, the promise that `join` returns, or the address of a daemon. Default: the local daemon. */
  constructor(
    private readonly node: Node = {},
    options: RateLimitOptions = {},
  ) {
    refuseUnknownOptions(options, ['prefix', 'exact']);
    this.client = clientOf(node);
    this.givenPrefix = options.prefix;
    this.isExact = String(options.exact) === 'true';
  }

  /** The prefix of this limiter's keys. */
  get prefix(): string {
    return this.givenPrefix ?? this.defaultPrefix ?? '';
  }

  init({ windowMs, limit }: Pick<Options, 'windowMs' | 'limit'>): void {
    // If two limiters use one store, the library only logs an error. The store cannot tell their hits apart, so it
    // counts every hit in the longer window, which keeps both limits.
    const isReused = this.defaultPrefix !== undefined;
    this.windowMs = isReused ? Math.max(this.windowMs, numberOf(windowMs)) : numberOf(windowMs);
    this.limit = !isReused && numberOf(limit) > 0 ? numberOf(limit) : undefined;
    this.defaultPrefix = defaultPrefixOf(this.windowMs, limit);
    if (!(this.windowMs >= 0 && this.windowMs <= Number.MAX_SAFE_INTEGER))
      throw (this.invalid = invalidArgument(`windowMs is a number of milliseconds, and not "${windowMs}"`));
    // The library admits every request if the limit is not a number, such as the NaN of an unset variable.
    if (typeof limit !== 'function' && !('then' in Object(limit)) && Number.isNaN(Number(limit ?? 0)))
      throw (this.invalid = invalidArgument(`limit is a number or a function, and not "${String(limit)}"`));
    if (this.givenPrefix === undefined) this.claim(this.node, this.defaultPrefix, limit);
  }

  async increment(key: string): Promise<ClientRateLimitInfo> {
    if (this.invalid !== undefined) throw this.invalid;
    const id = this.idOf(key);
    const block = this.blocks.get(id);
    if (block !== undefined && block.next <= block.last && performance.now() < block.deadline)
      return { totalHits: block.next++, resetTime: block.resetTime };
    const exhausted = this.exhausted.get(id);
    // A local read shows whether another replica has reset the key, or returned a hit.
    const count = exhausted && (await this.client.counted(id, this.windowMs));
    if (exhausted === undefined || count?.expires !== exhausted.expires || count.used < this.limit!)
      return this.reserve(id);
    return { totalHits: count.used + ++exhausted.refused, resetTime: new Date(Date.now() + count.ttl) };
  }

  async get(key: string): Promise<ClientRateLimitInfo | undefined> {
    const count = await this.client.counted(this.idOf(key), this.windowMs);
    return count && { totalHits: count.used, resetTime: new Date(Date.now() + count.ttl) };
  }

  async decrement(key: string): Promise<void> {
    const id = this.idOf(key);
    const exhausted = this.exhausted.get(id);
    // With `skipFailedRequests`, refused hits are returned too. The cluster has not counted them.
    if (exhausted !== undefined && exhausted.refused > 0) exhausted.refused--;
    // The library may not handle a rejection here, and a hit that stays counted keeps the limit.
    else await this.client.returnHit(id).catch(() => undefined);
  }

  async resetKey(key: string): Promise<void> {
    await this.client.remove('hits', this.idOf(key));
    for (const map of [this.blocks, this.exhausted]) map.delete(this.idOf(key));
  }

  async resetAll(): Promise<void> {
    for (const prefix of [this.idOf(''), sharedPrefix(this.idOf(''))])
      await removeAll(this.client, 'hits', prefix);
    for (const map of [this.blocks, this.exhausted]) map.clear();
  }

  private claim(node: Node, prefix: string, limit: unknown): void {
    const conflict = claimPrefix(node, prefix, limit);
    if (conflict !== undefined) throw (this.invalid = conflict);
    // Another store may have been given the member itself. The requests report such a conflict, or a failed join.
    if ('then' in node)
      Promise.resolve(node)
        .then((member) => this.claim(member, prefix, limit))
        .catch(() => undefined);
  }

  private async reserve(id: string): Promise<ClientRateLimitInfo> {
    const { blocks, exhausted, reserving, limit } = this;
    const began = performance.now();
    const isFirst = !reserving.has(id);
    reserving.add(id);
    this.sweep(began);
    try {
      const blockLimit = isFirst && !this.isExact ? (limit ?? 0) : 0;
      const { next, last, ttl, expires } = await this.client.reserveHits(id, this.windowMs, blockLimit);
      const resetTime = new Date(Date.now() + ttl);
      if (last > next)
        blocks.set(id, { next: next + 1, last, deadline: began + ttl * (1 - DRIFT), resetTime });
      if (exhausted.get(id)?.expires !== expires) {
        exhausted.delete(id);
        if (limit !== undefined && last >= limit && exhausted.size < MAX_EXHAUSTED_KEYS)
          exhausted.set(id, { expires, deadline: performance.now() + ttl * (1 + DRIFT), refused: 0 });
      }
      return { totalHits: next, resetTime };
    } finally {
      if (isFirst) reserving.delete(id);
    }
  }

  private sweep(now: number): void {
    if (now < this.sweepAt) return;
    this.sweepAt = now + this.windowMs;
    for (const map of [this.blocks, this.exhausted])
      for (const [id, { deadline }] of map) if (deadline <= now) map.delete(id);
  }

  private idOf(key: string): string {
    return idOf(this.prefix, String(key));
  }
}
