import type { Timer, Timers } from '@coterie/contract';
import type { Fence } from '../wire/index.js';

// A client has at most 32 queries in flight, so that their answers fit into its queue. Only 24 of them may be waiting
// on the node. If a further query would have to wait, the node defers it.
//
// The client parks a deferred query, and sends a fence. The fence is a single request that waits on the node on behalf
// of all deferred queries. When the fence is answered, the client sends the parked queries again as `stale` queries,
// which do not wait.
//
// The client also parks queries that are waiting for an index, a trial or full disks.

const RETRY_DELAY_MS = 50;

/** The numbers of the queries that wait in their client, where they take no place in its window. */
export class ParkedQueries {
  /** Those that are to be sent again, and whether the writes that they must see are safe by now. */
  readonly ready = new Map<number, boolean>();
  private readonly all = new Set<number>();
  /** Those that wait for the next fence, and for each fence in flight. */
  private unfenced: number[] = [];
  private needsBarrier = false;
  private readonly fenced = new Map<number, readonly number[]>();
  private lastFence = 0;
  /** Those that wait for an index, a trial or the disks. A few at a time are probes, which ask whether that is over. */
  private readonly blocked = new Set<number>();
  private readonly probes = new Set<number>();
  private readonly retry: Timer;

  constructor(timers: Timers, maxProbes: number, flush: () => void) {
    this.retry = timers.timer(() => {
      for (const query of this.blocked) {
        if (this.probes.size >= maxProbes) break;
        this.unblock(query);
        this.probes.add(query);
      }
      if (this.blocked.size > 0) this.retry.start(RETRY_DELAY_MS);
      flush();
    });
  }

  /** True from the moment that a query is parked until it has ended. */
  has(query: number): boolean {
    return this.all.has(query);
  }

  defer(query: number, linearizable: boolean): void {
    this.park(query);
    this.unfenced.push(query);
    this.needsBarrier ||= linearizable;
  }

  block(query: number): void {
    this.park(query);
    this.blocked.add(query);
    if (!this.retry.running) this.retry.start(RETRY_DELAY_MS);
  }

  /** Returns the fence for the queries that were deferred since the last one, if there are any. */
  takeFence(): Fence | undefined {
    if (this.unfenced.length === 0) return undefined;
    const fence = { fence: ++this.lastFence, linearizable: this.needsBarrier };
    this.fenced.set(fence.fence, this.unfenced.splice(0));
    this.needsBarrier = false;
    return fence;
  }

  fenceEnded(fence: number, hasPassed: boolean): void {
    for (const query of this.fenced.get(fence) ?? []) if (this.has(query)) this.ready.set(query, hasPassed);
    this.fenced.delete(fence);
  }

  /** Called when a query has ended. */
  delete(query: number): void {
    if (!this.all.delete(query)) return;
    this.ready.delete(query);
    this.blocked.delete(query);
    if (this.probes.delete(query)) for (const other of this.blocked) this.unblock(other);
    if (this.blocked.size === 0) this.retry.stop();
  }

  /** Called for a new connection, on which no fence has passed. */
  reset(): void {
    this.unfenced = [];
    this.fenced.clear();
    for (const query of this.all) this.unblock(query);
  }

  private park(query: number): void {
    this.all.add(query);
    this.probes.delete(query);
  }

  private unblock(query: number): void {
    this.blocked.delete(query);
    this.ready.set(query, false);
  }
}
