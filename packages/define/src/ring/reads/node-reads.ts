import { attempt, reportProblem } from '@coterie/contract';
import { CallStatistics } from '../call-statistics.js';
import { sharedSettings } from '../node-settings.js';
import type { LoadedCode } from '../../workers/launch.js';
import { resolve, type HandlerEnvironment } from '../../handlers/invocation.js';
import type { Trials } from '../isolation/trials.js';
import type { Ports } from '../ports.js';
import { refuseQueries, type Query, type Watcher } from '../queries.js';
import { isCovered } from '../../handlers/read-set.js';
import { ALL_KEYS } from '../../handlers/unsafe-keys.js';
import { isDebuggerAttached } from '../../handlers/time-limit/debugger.js';
import { readValue, writeValue } from '../../wire/values.js';
import { handlerLimitMs, type Version } from '../../definition/version.js';
import { SUSPECT, identityIn, success, withIdentity, withoutIdentity } from '../../wire/index.js';
import {
  answered,
  failedQuery,
  queryName,
  type Evaluation,
  type HeldView,
  type Job,
  type Lane,
  type Report,
} from '../../handlers/query-job.js';
import { ThreadLane, type LaneOwner } from '../../workers/queries/thread-lane.js';
import type { NodePools } from './node-pools.js';
import { RingLane } from './ring-lane.js';
import type { SafeVersion } from './safe-version.js';

// A node that was paused still believes that it has quorum when it resumes. A query therefore runs locally only while
// `Cluster.lease` is above 0, and otherwise waits for a barrier. This is the lease on membership that also protects
// locks (`totem/src/ring/failure/lease.ts`). A visit of the token proves that every member has had the token since its
// previous visit here, and no member evicts a node until the token and consensus timeouts have passed since then. Only
// the tokens of an installed ring count, because a node in recovery still has its old state. An idle ring also passes
// the token on, so no query has to renew the lease.

export interface ReadSource {
  readonly safe: SafeVersion;
  /** False if another part of the cluster may have a later state. */
  isCurrent(): boolean;
  now(): number;
}

/** What an engine needs to run its queries in other threads. */
export interface Threads {
  readonly code: LoadedCode;
  readonly node: NodePools;
}

/**
 * Runs the queries that come to this node on its last safe version, and decides in which thread. docs/internals/threads.md has
 * the rules.
 */
export class NodeReads {
  /** The lanes for short and for long queries. Undefined if this node has no query threads. */
  private readonly threads: readonly ThreadLane[] | undefined;
  /** The lanes in the ring's thread, by time limit. */
  private readonly ringLanes = new Map<number, RingLane>();
  /** The queries that have asked for an injected object. */
  private readonly bound = new Set<string>();
  private readonly statistics: CallStatistics;

  constructor(
    private readonly version: Version,
    private readonly environment: HandlerEnvironment,
    private readonly ports: Ports,
    private readonly source: ReadSource,
    private readonly trials: Trials,
    threads: Threads | undefined,
  ) {
    this.statistics = new CallStatistics(version, ports, 'query');
    if (threads === undefined) return;
    const owner: LaneOwner = {
      code: threads.code,
      timers: ports.Timers,
      hold: this.hold,
      report: this.report,
      loadEnded: (jobs) => this.loadEnded(jobs),
    };
    this.threads = threads.node.pools.map((pool) => new ThreadLane(owner, pool));
    if (version.queries.size > version.queryTimeouts.size) this.warmUp(this.threads[0]!);
  }

  /** Whether there is a version to read. Otherwise queries have to wait until a step is safe. */
  get hasVersion(): boolean {
    const { hold, store } = this.source.safe;
    return hold !== undefined || store.isEmpty;
  }

  /** @param wait gets each query that reads an unsafe write. Without it, the queries have waited already. */
  run(queries: readonly Query[], wait?: (query: Query) => void): void {
    const jobs: Job[] = [];
    for (const query of queries) {
      const job = this.jobOf(query, wait);
      const known = this.withoutHandler(job);
      if (known === undefined) jobs.push(job);
      else job.done(known);
    }
    this.distribute(jobs);
  }

  /**
   * Runs linearizable queries on the last safe version although a later step has failed, and refuses those that read an
   * unsafe key. It also refuses a name without a handler, because clients take its answer as proof that all is safe.
   */
  runBesideUnsafe(queries: readonly Query[]): void {
    const { unsafeKeys } = this.source.safe;
    const guarded: Query[] = [];
    for (const query of queries)
      if (!this.version.queries.has(queryName(query.line))) refuseQueries([query]);
      else guarded.push(query.watcher === undefined ? query : guardedWatch(query, query.watcher, unsafeKeys));
    this.run(guarded, (query) => refuseQueries([query]));
  }

  readonly report = (report: Report): void => {
    if (report.kind === 'ran') this.statistics.merge(report.tallies);
    else if (report.kind === 'log') this.ports.Logger[report.level](report.message);
    else this.environment.threw(report.where, report.error, report.answered);
  };

  stop(): void {
    for (const thread of this.threads ?? []) thread.stop();
    reportProblem(this.ports.Database, this.version.spec.name, 'queries', undefined);
  }

  /** The node is not ready until a thread has imported the engine, or its queries have moved to the ring's thread. */
  private warmUp(lane: ThreadLane): void {
    // The definition may inject the engine's own owner, and give that a reason too.
    const owner = this.ports.Owner.child();
    owner.setUnready('its query thread is starting');
    lane.preload(() => void owner.end('its queries are loaded'));
  }

  private readonly hold = (): HeldView | undefined => {
    const { source } = this;
    const { hold, store, unsafeKeys } = source.safe;
    if (!source.isCurrent() || !this.hasVersion) return undefined;
    const { versions } = store;
    if (hold !== undefined) versions.share(hold);
    const root = hold?.root ?? 0;
    return {
      arena: versions.arena,
      root,
      now: source.now(),
      unsafeKeys,
      section: root === 0 ? sharedSettings(this.ports.Config) : undefined,
      release: () => hold && versions.release(hold),
    };
  };

  private jobOf(query: Query, wait: ((query: Query) => void) | undefined): Job {
    const { line, watcher } = query;
    const name = queryName(line);
    const job: Job = {
      line,
      limitMs: this.version.queryTimeouts.get(name) ?? handlerLimitMs(this.version),
      mode: watcher !== undefined ? 'watched' : wait === undefined ? 'waited' : 'plain',
      began: watcher && (() => watcher.began()),
      done: ({ outcome, intervals, mustWait }) => {
        if (mustWait) return wait!(query);
        if (outcome === undefined) {
          this.bound.add(name);
          return this.distribute([job]);
        }
        if (intervals !== undefined) watcher!.read(intervals);
        query.answer(outcome);
      },
    };
    return job;
  }

  /** Evaluates a query that needs no handler. Returns undefined if the handler has to run. */
  private withoutHandler({ line }: Job): Evaluation | undefined {
    const { version, trials } = this;
    const name = queryName(line);
    if (!version.queries.has(name)) {
      const refusal = resolve(line, version, 'query', 'none');
      if (typeof refusal === 'string')
        return answered(name === SUSPECT && this.noteSuspect(line) ? success() : refusal);
    }
    const verdict = trials.verdict({ kind: 'query', line, caller: '' });
    if (verdict === 'run') return undefined;
    return verdict === 'wait'
      ? { outcome: { kind: 'waitsForIndex' } }
      : failedQuery(line, verdict, this.report);
  }

  private noteSuspect(line: string): boolean {
    const call = attempt(() => writeValue((readValue(withoutIdentity(line)) as unknown[]).slice(1)));
    if (call !== undefined) this.trials.suspect(withIdentity(identityIn(line), call));
    return call !== undefined;
  }

  private distribute(jobs: readonly Job[]): void {
    const byLane = new Map<Lane, Job[]>();
    for (const job of jobs) {
      const lane = this.laneOf(job);
      if (byLane.get(lane)?.push(job) === undefined) byLane.set(lane, [job]);
    }
    byLane.forEach((own, lane) => lane.run(own));
  }

  private laneOf({ line, limitMs }: Job): Lane {
    const { version, ports, threads, ringLanes } = this;
    const name = queryName(line);
    const thread = threads?.[version.queryTimeouts.has(name) ? 1 : 0];
    // The time limit of a thread would end a query at its breakpoint.
    if (
      thread !== undefined &&
      thread.failure === undefined &&
      !this.bound.has(name) &&
      !isDebuggerAttached()
    )
      return thread;
    // Only a simulated ring can wait for a long query.
    const ringLimitMs = ports.TimeLimits === undefined ? Math.min(limitMs, handlerLimitMs(version)) : limitMs;
    if (!ringLanes.has(ringLimitMs))
      ringLanes.set(
        ringLimitMs,
        new RingLane(version, this.environment, ports, ringLimitMs, this.hold, this.statistics),
      );
    return ringLanes.get(ringLimitMs)!;
  }

  private loadEnded(jobs: readonly Job[]): void {
    const { name } = this.version.spec;
    const failure = this.threads!.find((lane) => lane.failure !== undefined)?.failure;
    const problem = {
      what: `The queries of the engine ${name} run in the thread of the ring, because another thread cannot load them: ${failure}`,
      hint: 'In that thread, a slow query delays all nodes. Define the engine once, at the top level of a module that any thread can import.',
    };
    reportProblem(this.ports.Database, name, 'queries', failure === undefined ? undefined : problem);
    this.distribute(jobs);
  }
}

/** A live query does not stop at unsafe keys, so this compares them with what it has read. */
function guardedWatch(query: Query, watcher: Watcher, unsafeKeys: string): Query {
  let isUnsafe = unsafeKeys === ALL_KEYS;
  const read: Watcher['read'] = (intervals) => {
    isUnsafe ||= unsafeKeys.split('\n').some((key) => key !== '' && isCovered(intervals, key));
    if (!isUnsafe) watcher.read(intervals);
  };
  return {
    ...query,
    watcher: { ...watcher, read },
    answer: (outcome) => (isUnsafe ? refuseQueries([query]) : query.answer(outcome)),
  };
}
