import type { DaemonOptions } from '@coterie/sdk/client';
import type { ClientRateLimitInfo, Options, Store } from 'express-rate-limit';
import { clientOf, idOf, removeAll, type Client } from './client.js';

export interface RateLimitOptions {
  /** Keeps the counts of several limiters apart. */
  readonly prefix?: string;
  /** Reserves no hits ahead, at the price of one write for each request. */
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

/** A store for express-rate-limit. Each hit gets a number of its own, so all replicas together keep the limit. */
export class RateLimitStore implements Store {
  readonly prefix: string;
  private readonly client: Client;
  private readonly blocks = new Map<string, Block>();
  /** The keys for which a block is in flight. A second one would be wasted. */
  private readonly reserving = new Set<string>();
  private windowMs = 60_000;
  private limit = 0;
  private sweepAt = 0;

  /** @param node a member, or where the daemon is */
  constructor(
    node: DaemonOptions = {},
    private readonly options: RateLimitOptions = {},
  ) {
    this.client = clientOf(node);
    this.prefix = options.prefix ?? '';
  }

  init({ windowMs, limit }: Pick<Options, 'windowMs' | 'limit'>): void {
    this.windowMs = windowMs;
    this.limit = typeof limit === 'number' && this.options.exact !== true ? limit : 0;
  }

  async increment(key: string): Promise<ClientRateLimitInfo> {
    const block = this.blocks.get(key);
    if (block === undefined || block.next > block.last || performance.now() >= block.deadline)
      return this.reserve(key);
    return { totalHits: block.next++, resetTime: block.resetTime };
  }

  async get(key: string): Promise<ClientRateLimitInfo | undefined> {
    const row = await this.client.counted(this.idOf(key));
    return row && { totalHits: row.used, resetTime: new Date(Date.now() + row.ttl) };
  }

  /** The library does not handle a rejection here, and a hit that stays counted keeps the limit. */
  decrement(key: string): Promise<void> {
    return this.client.returnHit(this.idOf(key)).catch(() => undefined);
  }

  async resetKey(key: string): Promise<void> {
    await this.client.remove('hits', this.idOf(key));
    this.blocks.delete(key);
  }

  async resetAll(): Promise<void> {
    await removeAll(this.client, 'hits', this.prefix);
    this.blocks.clear();
  }

  private async reserve(key: string): Promise<ClientRateLimitInfo> {
    const began = performance.now();
    const isFirst = !this.reserving.has(key);
    this.reserving.add(key);
    this.sweep(began);
    try {
      const { next, last, ttl } = await this.client.reserveHits(
        this.idOf(key),
        this.windowMs,
        isFirst ? this.limit : 0,
      );
      const resetTime = new Date(Date.now() + ttl);
      // The engine's time runs up to 1 % faster while it corrects a drift.
      if (last > next)
        this.blocks.set(key, { next: next + 1, last, deadline: began + ttl * 0.99, resetTime });
      return { totalHits: next, resetTime };
    } finally {
      if (isFirst) this.reserving.delete(key);
    }
  }

  private sweep(now: number): void {
    if (now < this.sweepAt) return;
    this.sweepAt = now + this.windowMs;
    for (const [key, { deadline }] of this.blocks) if (deadline <= now) this.blocks.delete(key);
  }

  /** A `keyGenerator` in JavaScript often returns a numeric id. */
  private idOf(key: unknown): string {
    return idOf(this.prefix, String(key));
  }
}
