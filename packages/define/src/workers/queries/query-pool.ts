import { availableParallelism } from 'node:os';
import { systemTimers } from '../../client/system-host.js';
import { describe } from '../../handlers/invocation.js';
import { QueryThread, type Batch, type Tenant } from './query-thread.js';
import type { ThreadBudget } from './thread-budget.js';
import { TICK_MS } from './thread-watchdog.js';

// The node's first thread imports every engine that has short queries before the node reports that it is ready. Any
// other thread imports an engine when that engine has its first turn in the thread.
//
// A pool starts an additional thread in two cases, if there is enough memory:
// - An engine is waiting, and all threads are stalled in a batch or an import.
// - Engines have been waiting continuously. The pool then grows only up to the number of cores, and to at most eight.
//
// A thread ends when it has been idle for long, unless it is the last thread for short queries. It also ends when one
// of the engines that it has imported stops, after it has finished its current batch.
//
// An engine that has ended a thread is a suspect for ten minutes. Suspects share threads only with other suspects, and
// always leave one thread to the remaining engines. If the fault repeats, the remaining engines therefore do not lose a
// thread. If an engine has left four threads stuck in native code, where they cannot be terminated, its queries wait.

/** Commands and short queries get the CPU first. At 10, a busy host would give a report a tenth of its share. */
const LONG_NICE = 5;
/** A thread is stalled when its request has taken this long. Other engines then get another thread. */
const STALLED_BATCH_MS = 50;
const STALLED_IMPORT_MS = 500;
/** If engines have had to wait at this many ticks in a row, the pool grows up to the number of cores. */
const CONTENDED_TICKS = 4;
const MAX_CORES = 8;
/** After this time behind another suspect, an engine is trusted again: it must not wait for a long time limit. */
const MAX_SUSPECT_WAIT_MS = 1000;
const SWEEP_MS = 10_000;
/** A thread ends after five minutes without a request. */
const IDLE_SWEEPS = 30;

/** What the memory of a node allows its pools. */
export interface PoolLimits {
  budget(): ThreadBudget;
  readonly processBytes: number;
}

/** An engine, as the pool sees it. */
export interface PoolTenant extends Tenant {
  /** A suspect has ended a thread lately, and shares threads only with other suspects. */
  readonly isSuspect: boolean;
  /** Such an engine is a suspect too. */
  readonly needsOwnThread: boolean;
  trust(): void;
  /** Returns undefined if no query can run now. */
  takeBatch(): Batch | undefined;
  cannotLoad(reason: string): void;
}

type Thread = QueryThread<PoolTenant>;
export type Pools = readonly [short: QueryPool, long: QueryPool];

export function queryPools(limits: PoolLimits): Pools {
  return [new QueryPool(limits, false), new QueryPool(limits, true)];
}

/**
 * The threads that engines share for their short queries, or for their long ones. Engines take turns, with one batch at
 * a time. The pool outlives each engine, so it uses the ports of none.
 */
export class QueryPool {
  /** The oldest comes first and is preferred, so that the others can idle out. */
  private threads: Thread[] = [];
  /** In the order of their turns. An engine keeps its place during its import. */
  private readonly waiting = new Set<PoolTenant>();
  /** Threads with the code of an engine that has stopped. They end after their request. */
  private readonly retired = new WeakSet<Thread>();
  private readonly idleSweeps = new WeakMap<Thread, number>();
  private readonly cores = Math.max(2, Math.min(MAX_CORES, availableParallelism()));
  private contendedTicks = 0;
  private isUpdating = false;
  private readonly ticker = systemTimers.timer(() => this.tick());
  private readonly sweeper = systemTimers.timer(() => this.sweep());

  constructor(
    private readonly limits: PoolLimits,
    readonly isLong: boolean,
  ) {}

  /** Leads to `takeBatch`, after an import if that is needed. */
  request(tenant: PoolTenant): void {
    this.waiting.add(tenant);
    this.update();
  }

  cancel(tenant: PoolTenant): void {
    this.waiting.delete(tenant);
  }

  /** Only the end of a thread releases an engine's modules, and the timers and sockets that they have. */
  remove(tenant: PoolTenant): void {
    this.cancel(tenant);
    for (const thread of this.threads.filter(({ tenants }) => tenants.has(tenant)))
      if (thread.request === undefined || thread.request.tenant === tenant) this.end(thread);
      else this.retired.add(thread);
    this.update();
  }

  /** Makes a change, and then gives out the turns. Tenants may call back meanwhile. */
  private update(change?: () => void): void {
    if (this.isUpdating) return change?.();
    this.isUpdating = true;
    try {
      change?.();
      for (const tenant of this.waiting) this.place(tenant);
    } finally {
      this.isUpdating = false;
    }
    if (this.waiting.size > 0 && !this.ticker.running) this.ticker.start(TICK_MS);
  }

  private place(tenant: PoolTenant): void {
    const usable = this.threads.filter((thread) => this.admits(thread, tenant));
    const warm = usable.find(({ request, tenants }) => request === undefined && tenants.has(tenant));
    if (warm !== undefined) return this.run(warm, tenant);
    if (this.threads.some(({ importing }) => importing === tenant)) return;
    const idle = usable.find(({ request }) => request === undefined);
    const prefersNew = tenant.isSuspect && !usable.some(({ tenants }) => tenants.has(tenant));
    const isOverloaded = idle === undefined && (usable.every(isStalled) || this.isContended);
    if ((prefersNew || isOverloaded) && this.hasRoomFor(tenant)) this.start(tenant);
    else if (idle !== undefined) idle.import(tenant);
    else if (usable.length === 0 && this.evictFor(tenant)) this.start(tenant);
  }

  private admits(thread: Thread, tenant: PoolTenant): boolean {
    if (this.retired.has(thread)) return false;
    if (thread.tenants.size === 1) {
      const [only] = thread.tenants.keys();
      if (only === tenant || only!.needsOwnThread) return only === tenant;
    }
    return !tenant.needsOwnThread && isForSuspects(thread) === tenant.isSuspect;
  }

  private get limit(): number {
    return this.limits.budget().limitFor(this.threads.length);
  }

  private get isContended(): boolean {
    return this.contendedTicks >= CONTENDED_TICKS && this.threads.length < this.cores;
  }

  private hasRoomFor(tenant: PoolTenant): boolean {
    return this.threads.length < this.limit && !this.areSuspectThreadsFull(tenant);
  }

  /** Suspects leave one thread to the others. */
  private areSuspectThreadsFull({ isSuspect }: PoolTenant): boolean {
    return isSuspect && this.threads.filter(isForSuspects).length >= this.limit - 1;
  }

  private evictFor(tenant: PoolTenant): boolean {
    const candidates = this.areSuspectThreadsFull(tenant) ? this.threads.filter(isForSuspects) : this.threads;
    const idle = candidates.findLast(({ request }) => request === undefined);
    if (idle !== undefined) this.end(idle);
    return idle !== undefined;
  }

  private run(thread: Thread, tenant: PoolTenant): void {
    this.waiting.delete(tenant);
    const batch = tenant.takeBatch();
    if (batch !== undefined) thread.run(tenant, batch);
  }

  private start(tenant: PoolTenant): void {
    const { processBytes } = this.limits;
    const options = { code: tenant.code, nice: this.isLong ? LONG_NICE : 0, processBytes };
    let thread: Thread;
    try {
      thread = new QueryThread(options, (notify, imported) =>
        this.update(() => {
          notify();
          this.settled(thread, imported);
        }),
      );
    } catch (error) {
      return tenant.cannotLoad(describe(error).message);
    }
    this.threads.push(thread);
    this.limits.budget().count(1);
    this.contendedTicks = 0;
    thread.import(tenant);
    if (!this.sweeper.running) this.sweeper.start(SWEEP_MS);
  }

  private settled(thread: Thread, imported: PoolTenant | undefined): void {
    this.idleSweeps.set(thread, 0);
    if (thread.hasEnded || this.retired.has(thread)) this.end(thread);
    // An earlier turn could end the thread, and the import would have been in vain.
    else if (imported && this.waiting.has(imported) && this.admits(thread, imported))
      this.run(thread, imported);
  }

  private end(thread: Thread): void {
    if (!thread.hasEnded) void thread.terminate();
    if (this.threads.includes(thread)) this.limits.budget().count(-1);
    this.threads = this.threads.filter((each) => each !== thread);
  }

  private tick(): void {
    const { threads, waiting } = this;
    const isWaitingForBatch = waiting.size > 0 && threads.every(({ importing }) => importing === undefined);
    this.contendedTicks = isWaitingForBatch ? this.contendedTicks + 1 : 0;
    const forSuspects = threads.filter(isForSuspects);
    if (forSuspects.length > 0 && forSuspects.every(({ busyMs }) => busyMs >= MAX_SUSPECT_WAIT_MS))
      for (const tenant of waiting)
        if (!forSuspects.some(({ importing }) => importing === tenant)) tenant.trust();
    this.update();
  }

  /** One thread for short queries stays, because its start would delay a read. */
  private sweep(): void {
    const kept = this.isLong ? 0 : 1;
    for (const thread of this.threads.toReversed()) {
      if (thread.request !== undefined || this.threads.length <= kept) continue;
      const sweeps = (this.idleSweeps.get(thread) ?? 0) + 1;
      this.idleSweeps.set(thread, sweeps);
      if (sweeps > IDLE_SWEEPS || this.threads.length > this.limit) this.end(thread);
    }
    if (this.threads.length > kept) this.sweeper.start(SWEEP_MS);
  }
}

function isStalled({ busyMs, importing }: Thread): boolean {
  return busyMs >= (importing === undefined ? STALLED_BATCH_MS : STALLED_IMPORT_MS);
}

function isForSuspects({ tenants }: Thread): boolean {
  for (const { isSuspect } of tenants.keys()) if (!isSuspect) return false;
  return true;
}
