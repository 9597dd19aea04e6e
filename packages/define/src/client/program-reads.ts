import { empty, type Timers } from '@coterie/contract';
import { connect, type Connection, type DaemonOptions } from '@coterie/contract/client';
import type { LocalReads } from './host.js';
import { isDebuggerAttached } from '../handlers/time-limit/debugger.js';
import { handlerLimitMs, type Version } from '../definition/version.js';
import { RequestId, Share, type QueryOutcome } from '../wire/index.js';
import { Reader } from '../workers/queries/control.js';
import { NO_VALUE, queryName, type Evaluation, type Job } from '../handlers/query-job.js';
import { QueryTallies, hasFailed } from '../handlers/call-tally.js';
import { QueryRunner } from '../handlers/query-runner.js';
import { sharedVersionOf, type SharedLimits } from '../workers/queries/feed-protocol.js';
import { queryPools, type Pools } from '../workers/queries/query-pool.js';
import { ThreadBudget } from '../workers/queries/thread-budget.js';
import { ThreadLane, type LaneOwner } from '../workers/queries/thread-lane.js';
import { remoteEnvironment } from '../handlers/remote-environment.js';
import { Subscription } from './feed-subscription.js';

/**
 * The delay before a failed subscription is retried. A node in another process shares nothing, but this
 * process may take its place.
 */
const RESUBSCRIBE_MS = 5000;
/** A thread of the program saves a short query two thread switches. Below this rate, that is not worth its memory. */
const BUSY_QUERIES = 20;
const BUSY_WINDOW_MS = 10_000;
const TO_THE_NODE: Evaluation = { outcome: undefined };

interface Attached {
  readonly subscription: Subscription;
  readonly connection: Connection;
  /** The lanes for short and for long queries. Undefined if the node runs the queries. */
  readonly lanes: readonly ThreadLane[] | undefined;
}

/** Answers the queries of a member's program from shared memory, without the ring's thread. */
export class ProgramReads implements LocalReads {
  private attached: Attached | undefined;
  /** The queries that wait for the subscription. Undefined unless one is being set up. */
  private waiting: (() => void)[] | undefined;
  private retryAt = 0;
  /** Counts the short queries of one window, while they go to the node. */
  private rate = { until: 0, count: 0 };
  private runner: QueryRunner | undefined;
  private isRunning = false;
  private isClosed = false;
  /** The queries that have asked for an injected object. */
  private readonly bound = new Set<string>();
  private readonly tallies = new QueryTallies((report) => this.attached?.subscription.report(report));

  constructor(
    private readonly version: Version,
    private readonly service: number,
    private readonly open: Open,
    private readonly timers: Timers,
  ) {}

  resultOf(line: string, name: string): unknown {
    const began = performance.now();
    const value = this.inline((runner) => runner.resultOf(line), NO_VALUE);
    if (value !== NO_VALUE) this.tallies.add(name, false, performance.now() - began);
    return value;
  }

  run(line: string, isInline: boolean, done: (outcome: QueryOutcome | undefined) => void): void {
    const { attached, version } = this;
    if (attached === undefined) {
      if (this.waiting === undefined && performance.now() >= this.retryAt) void this.subscribe();
      return void (this.waiting?.push(() => this.run(line, isInline, done)) ?? done(undefined));
    }
    const name = queryName(line);
    if (this.bound.has(name) || !version.queries.has(name)) return done(undefined);
    const job: Job = {
      line,
      limitMs: version.queryTimeouts.get(name) ?? handlerLimitMs(version),
      mode: 'own',
      done: (evaluation) => {
        const { outcome, mustWait = false } = evaluation;
        if (outcome === undefined && !mustWait && evaluation !== TO_THE_NODE) this.bound.add(name);
        done(outcome?.kind === 'unavailable' ? undefined : outcome);
      },
    };
    if (isInline) {
      const began = performance.now();
      const evaluation = this.inline((runner) => runner.evaluate(line, 'own'), TO_THE_NODE);
      this.tallies.add(name, hasFailed(evaluation), performance.now() - began);
      return job.done(evaluation);
    }
    const isLong = version.queryTimeouts.has(name);
    const lane = attached.lanes?.[isLong ? 1 : 0];
    if (lane === undefined || lane.failure !== undefined || isDebuggerAttached()) return done(undefined);
    if (isLong || lane.hasLoaded) return lane.run([job]);
    if (this.countQuery() === BUSY_QUERIES) lane.preload();
    done(undefined);
  }

  close(): void {
    this.isClosed = true;
    this.detach();
  }

  private countQuery(): number {
    const now = performance.now();
    if (now >= this.rate.until) this.rate = { until: now + BUSY_WINDOW_MS, count: 0 };
    return ++this.rate.count;
  }

  private inline<T>(run: (runner: QueryRunner) => T, otherwise: T): T {
    // A handler may call a client, against all advice.
    const view = this.isRunning ? undefined : this.attached?.subscription.hold(Reader.inline);
    if (view === undefined) return otherwise;
    this.isRunning = true;
    try {
      this.runner ??= new QueryRunner(
        this.version,
        remoteEnvironment((report) => this.attached?.subscription.report(report)),
      );
      this.runner.open(view);
      return run(this.runner);
    } finally {
      this.isRunning = false;
      view.release();
    }
  }

  private async subscribe(): Promise<void> {
    const waiting = (this.waiting = []) as (() => void)[];
    const subscription = new Subscription();
    let connection: Connection | undefined;
    try {
      connection = await connect({ open: this.open, wait: 0, service: this.service, requests: RequestId });
      connection.unref();
      await connection.call(RequestId.share, Share, { channel: subscription.name }, empty);
      subscription.drain();
    } catch {
      // The node's own answers to the queries say what is wrong.
    }
    if (
      connection !== undefined &&
      !this.isClosed &&
      subscription.node?.source.version === sharedVersionOf(this.version)
    )
      this.attach(subscription, connection);
    else {
      subscription.close();
      void connection?.close();
      this.retryAt = performance.now() + RESUBSCRIBE_MS;
    }
    this.waiting = undefined;
    for (const run of waiting) run();
  }

  private attach(subscription: Subscription, connection: Connection): void {
    const { pools: pooled } = subscription.node!;
    const lanes =
      pooled &&
      poolsOf(this.open, pooled.limits).map((pool) => {
        const owner: LaneOwner = {
          code: pooled.code,
          timers: this.timers,
          hold: () => subscription.hold(pool.isLong ? Reader.long : Reader.short),
          report: (report) => subscription.report(report),
          loadEnded: (jobs) => jobs.forEach((job) => job.done(TO_THE_NODE)),
        };
        return new ThreadLane(owner, pool);
      });
    const attached: Attached = (this.attached = { subscription, connection, lanes });
    void connection.closed.then(() => this.attached === attached && this.detach());
  }

  private detach(): void {
    const { attached } = this;
    if (attached === undefined) return;
    this.attached = this.runner = undefined;
    for (const job of attached.lanes?.flatMap((lane) => lane.stop()) ?? []) job.done(TO_THE_NODE);
    attached.subscription.close();
    void attached.connection.close();
  }
}

type Open = NonNullable<DaemonOptions['open']>;
const shared = new WeakMap<Open, Map<Version, { readonly reads: ProgramReads; clients: number }>>();
const pools = new WeakMap<Open, Map<string, Pools>>();

/** The members of a process share no threads, because each has its own version of the code. */
function poolsOf(open: Open, { id, processBytes, budget }: SharedLimits): Pools {
  const ofMember = pools.get(open) ?? new Map<string, Pools>();
  const own = ofMember.get(id) ?? queryPools({ processBytes, budget: () => new ThreadBudget(budget) });
  pools.set(open, ofMember.set(id, own));
  return own;
}

/** All clients of one engine on one member share a subscription and its lanes. Each client must close the result. */
export function programReads(version: Version, service: number, open: Open, timers: Timers): LocalReads {
  const ofMember = shared.get(open) ?? new Map<Version, { readonly reads: ProgramReads; clients: number }>();
  const entry = ofMember.get(version) ?? {
    reads: new ProgramReads(version, service, open, timers),
    clients: 0,
  };
  shared.set(open, ofMember.set(version, entry));
  entry.clients++;
  const { reads } = entry;
  let isOpen = true;
  return {
    resultOf: (line, name) => reads.resultOf(line, name),
    run: (line, isInline, done) => reads.run(line, isInline, done),
    close() {
      if (isOpen && --entry.clients === 0 && ofMember.delete(version)) reads.close();
      isOpen = false;
    },
  };
}
