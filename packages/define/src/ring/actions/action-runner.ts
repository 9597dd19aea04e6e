import { Complaints, type Timer } from '@coterie/contract';
import type { CallStatistics } from '../call-statistics.js';
import type { SettingValues } from '../../definition/spec.js';
import { secretSettings } from '../node-settings.js';
import type { Ports } from '../ports.js';
import type { ActionPool, PoolListener } from './action-pool.js';
import type { Action } from '../../definition/action.js';
import { actionId, allLeases, leasesOf, type Lease } from '../../storage/action-rows.js';
import type { Keyspace } from '../../storage/keyspace.js';
import { firstTimerOf } from '../../storage/timer-queue.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { graceOf, timeoutOf, type Attempt, type Outcome, type Unfinished } from './attempt.js';

/** The default of `system.action_stop_timeout`. */
const STOP_TIMEOUT_MS = 4000;
/** After that timeout, an attempt gets at least this long to clean up. */
const MIN_CLEANUP_MS = 3000;
/** How long a stopping node waits for its last record. */
const REPORT_MS = 500;
/** How long a stopping node waits to learn whether the nodes that run jobs are stopping too. */
const COMPANY_MS = 500;
const DRAIN_POLL_MS = 10;
/** The bounds of the time for which an abandoned attempt may keep a slot that another job needs. */
const MIN_PATIENCE_MS = 60_000;
const MAX_PATIENCE_MS = 3_600_000;
const PATIENCE_IN_TIMEOUTS = 10;
const NEED_POLL_MS = 1000;
/** An action counts as short while its attempts take less than this on average. */
const SHORT_MS = 50;
/** The moving average spans about this many attempts, so that one pause of the node does not make an action long. */
const AVERAGE_SPAN = 32;
/** An attempt that has found no process enters the average with this duration. */
const UNSTARTED_MS = 1000;

export interface RunnerPorts {
  pool(listener: PoolListener): ActionPool;
  readonly statistics: CallStatistics;
  readonly maxAttempts: ReadonlyMap<string, number>;
  settings(): SettingValues;
  keyspace(): Keyspace;
  /** Returns the engine's time. */
  now(): number;
  /** Called when the scheduler has something to record. */
  report(): void;
}

/** Follows the attempts that this node has leased: it starts them, aborts them, and decides who is to blame. */
export class ActionRunner {
  /** The attempts whose outcomes have yet to be committed. */
  readonly finished = new Set<Attempt>();
  /** Whether new attempts may start. False while the node is leaving. */
  accepts = true;
  private readonly pool: ActionPool;
  private readonly held = new Map<string, Attempt>();
  /** The attempts that have begun. The timer runs from the abort of the attempt's signal. */
  private readonly running = new Map<Attempt, { readonly began: number; timer?: Timer }>();
  /** For each action, the number of attempts that have ended, and the moving average of their durations. */
  private readonly paces = new Map<Action, { readonly count: number; readonly averageMs: number }>();
  private readonly failures: Complaints;

  constructor(
    private readonly ports: Ports,
    private readonly own: RunnerPorts,
  ) {
    this.failures = new Complaints(ports.Logger, ports.Clock);
    this.pool = own.pool({
      begin: (attempt) => this.begin(attempt),
      timedOut: (attempt) => this.abortAttempt(attempt, timeoutOf(attempt.action)),
      ended: (attempt, outcome) => this.ended(attempt, outcome),
      roomFreed: () => own.report(),
    });
  }

  /** Whether a process could start a further attempt soon. */
  get hasRoom(): boolean {
    return this.pool.hasRoom;
  }

  /** Whether the jobs of this action take long enough here to be worth sharing with other nodes. */
  isLoadedBy(action: Action): boolean {
    return (this.paces.get(action)?.averageMs ?? 0) >= SHORT_MS;
  }

  /** Returns the attempt to which a lease of this node belongs, or undefined if the node has restarted since. */
  attemptOf(timer: number, number: number): Attempt | undefined {
    if (timer > 0) return this.held.get(keyOf({ timer, number }));
    return [...this.running.keys(), ...this.finished].find(
      (each) => each.timer === -timer && each.run === number,
    );
  }

  /** Called when a record is committed. Returns the callback for whether that record is safe. */
  committed(
    plan: Readonly<Record<'leased' | 'reported' | 'cancelled', readonly Attempt[]>>,
  ): (safe: boolean) => void {
    for (const attempt of plan.reported) {
      this.finished.delete(attempt);
      if (this.held.get(keyOf(attempt)) === attempt) this.held.delete(keyOf(attempt));
    }
    for (const attempt of plan.leased) this.held.set(keyOf(attempt), attempt);
    return (safe) => {
      for (const attempt of plan.leased) {
        if (safe && this.accepts && attempt.aborted === undefined) this.pool.submit(attempt);
        else this.ended(attempt, { kind: 'unstarted' });
      }
      for (const attempt of safe ? plan.cancelled : [])
        this.abortAttempt(attempt, { kind: 'interrupted', error: 'its job was cancelled' });
    };
  }

  /** Aborts all attempts, because other nodes are about to take over. */
  abort(error: string): void {
    this.pool.handBack();
    for (const attempt of this.running.keys()) this.abortAttempt(attempt, { kind: 'interrupted', error });
  }

  /** Aborts the attempts whose leases the other nodes have ended. A paused node can rejoin without losing quorum. */
  abortUnleased(): void {
    const own = allLeases(this.own.keyspace()).filter(([, node]) => node === this.ports.Cluster.nodeId);
    const leased = new Set(own.map(([timer, , number]) => keyOf({ timer, number })));
    for (const [key, attempt] of this.held)
      if (!leased.has(key))
        this.abortAttempt(attempt, { kind: 'interrupted', error: 'its node has lost the lease on its job' });
  }

  /**
   * Accepts no further attempts, and ends the running ones in three steps: they may finish, then they get their signal
   * and may clean up, and then they are killed. Resolves when their outcomes are committed, or cannot be. Nodes that stop together
   * wait for each other's attempts, because the last ones would otherwise lose quorum.
   */
  drain(): Promise<void> | undefined {
    this.accepts = false;
    if (this.held.size + this.leasesOfOthers().length === 0) return undefined;
    this.pool.handBack();
    this.own.report();
    const { Clock, Database, Timers } = this.ports;
    const timeout = Number(Database.get('system.action_stop_timeout')?.value ?? STOP_TIMEOUT_MS);
    const began = Clock.now();
    const abortAt = began + timeout;
    const killAt = abortAt + Math.max(MIN_CLEANUP_MS, timeout / 4);
    let lastRunning = abortAt;
    return new Promise((resolve) => {
      const timer = Timers.timer(() => {
        const now = Clock.now();
        if (this.running.size > 0) lastRunning = Math.max(lastRunning, now);
        const isDone = this.held.size === 0 || now > lastRunning + REPORT_MS;
        const isAwaited = ([, , , , mark]: Lease): boolean => mark === 'stopping' || now < began + COMPANY_MS;
        if (isDone && (now > killAt + REPORT_MS || !this.leasesOfOthers().some(isAwaited))) return resolve();
        if (now > abortAt) this.abort('its node is stopping');
        if (now > killAt) for (const attempt of this.running.keys()) this.pool.evict(attempt);
        timer.start(DRAIN_POLL_MS);
      });
      timer.start(DRAIN_POLL_MS);
    });
  }

  stop(): void {
    this.abort('its node has stopped');
    this.pool.stop();
  }

  /** Returns the leases of the other ring members, or none if the ring cannot record their outcomes. */
  private leasesOfOthers(): Lease[] {
    const { nodeId, view, quorate } = this.ports.Cluster;
    const leases = quorate ? allLeases(this.own.keyspace()) : [];
    return leases.filter(([, node]) => node !== nodeId && view.members.includes(node));
  }

  /** Returns undefined if the job was cancelled or completed while the attempt was waiting for a process. */
  private begin(attempt: Attempt): AttemptOrder | undefined {
    const { ports, own } = this;
    const { action, timer, id, run, line } = attempt;
    if (actionId(own.keyspace(), timer) !== id) return void this.ended(attempt, { kind: 'unstarted' });
    this.running.set(attempt, { began: ports.Clock.now() });
    const settings = { ...own.settings(), ...secretSettings(ports.Config) };
    const isShort = (this.paces.get(action)?.count ?? 0) >= AVERAGE_SPAN && !this.isLoadedBy(action);
    return { name: action.name, id, number: run, line, timeout: action.timeout, settings, isShort };
  }

  /** Aborts the signal. The attempt keeps its slot, because its code may go on. */
  private abortAttempt(attempt: Attempt, reason: Unfinished): void {
    if (attempt.aborted !== undefined || attempt.outcome !== undefined) return;
    attempt.aborted = reason;
    const running = this.running.get(attempt);
    if (running !== undefined) {
      running.timer = this.ports.Timers.timer(() => this.stillRunning(attempt, running.timer!));
      running.timer.start(graceOf(attempt.action));
    }
    this.pool.abort(attempt, reason.error);
  }

  /** Takes the next step against an attempt that ignores its signal. */
  private stillRunning(attempt: Attempt, timer: Timer): void {
    const { action, number, aborted } = attempt;
    if (!attempt.isAbandoned) {
      attempt.isAbandoned = true;
      this.warn(attempt, { ...aborted!, error: `${aborted!.error}, and it ignores its signal` });
      this.own.report();
      // The time doubles with each failure, so that a job that is merely slow finishes in the end.
      const first = Math.max(MIN_PATIENCE_MS, PATIENCE_IN_TIMEOUTS * action.timeout);
      return timer.start(Math.min(MAX_PATIENCE_MS, first * 2 ** (number - 1)));
    }
    timer.start(NEED_POLL_MS);
    attempt.isExpendable = true;
    const keyspace = this.own.keyspace();
    const isSlotNeeded =
      leasesOf(keyspace, action.name).length >= action.concurrency &&
      (firstTimerOf(keyspace, action.name)?.due ?? Infinity) <= this.own.now();
    if (isSlotNeeded || this.pool.needsProcessOf(attempt)) this.pool.evict(attempt);
  }

  private ended(attempt: Attempt, reported: Outcome): void {
    const { ports, own, paces } = this;
    const { action, aborted, isAbandoned } = attempt;
    const { began, timer } = this.running.get(attempt) ?? {};
    this.running.delete(attempt);
    timer?.stop();
    let outcome = reported;
    if ('error' in reported) {
      // Whatever a job throws after the abort of its signal is a consequence of that abort.
      const cause =
        aborted === undefined || reported.terminal ? reported : { isolate: reported.isolate, ...aborted };
      if (!isAbandoned) this.warn(attempt, cause);
      // The error is replicated and stored.
      outcome = { ...cause, error: ports.Config.redact?.(cause.error) ?? cause.error };
    }
    const { count = 0, averageMs = 0 } = paces.get(action) ?? {};
    const tookMs = began === undefined ? UNSTARTED_MS : ports.Clock.now() - began;
    paces.set(action, { count: count + 1, averageMs: averageMs + (tookMs - averageMs) / AVERAGE_SPAN });
    if (began !== undefined) own.statistics.add(action.name, outcome.kind === 'failed', began);
    attempt.outcome = outcome;
    this.finished.add(attempt);
    own.report();
  }

  private warn({ action, timer, run }: Attempt, { kind, error, stack }: Unfinished): void {
    const isCharged = kind === 'failed' || this.own.maxAttempts.get(action.name) === 1;
    const what = isCharged ? 'failed' : 'was interrupted';
    const message = `action ${action.name} ${timer} ${what} in attempt ${run}: ${error}${stack ?? ''}`;
    this.failures.warn(message, `${action.name} ${what}`);
  }
}

function keyOf({ timer, number }: Pick<Attempt, 'timer' | 'number'>): string {
  return `${timer} ${number}`;
}
