import { Complaints, type Timer } from '@coterie/contract';
import type { CallStatistics } from '../call-statistics.js';
import type { SettingValues } from '../../definition/spec.js';
import { secretSettings } from '../node-settings.js';
import type { Ports } from '../ports.js';
import type { ActionPool, PoolListener } from './action-pool.js';
import type { Action } from '../../definition/action.js';
import { actionId, allLeases, type Lease } from '../../storage/action-rows.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { graceOf, type Attempt, type Outcome, type Unfinished } from './attempt.js';

/** The default of `system.action_stop_timeout`. */
const STOP_TIMEOUT_MS = 4000;
/** After that timeout, an attempt gets at least this long to clean up. */
const MIN_CLEANUP_MS = 3000;
/** How long a stopping node waits for its last record. */
const REPORT_MS = 500;
/** How long a stopping node waits to learn whether the nodes that run jobs are stopping too. */
const COMPANY_MS = 500;
const DRAIN_POLL_MS = 10;
/** The bounds of the time for which an attempt may go on after its timeout. */
const MIN_PATIENCE_MS = 60_000;
const MAX_PATIENCE_MS = 3_600_000;
const PATIENCE_IN_TIMEOUTS = 10;
/** An action counts as short while its attempts take less than this on average. */
const SHORT_MS = 50;
/** The moving average spans about this many attempts, so that one pause of the node does not make an action long. */
const AVERAGE_SPAN = 32;
/** An attempt that has found no process enters the average with this duration. */
const UNSTARTED_MS = 1000;

export interface RunnerPorts {
  pool(listener: PoolListener): ActionPool;
  readonly statistics: CallStatistics;
  settings(): SettingValues;
  keyspace(): Keyspace;
  /** Called when the scheduler has something to record. */
  report(): void;
}

/** How many attempts of an action are running and have ended on this node, and the moving average of their durations. */
type Load = Record<'running' | 'ended' | 'averageMs', number>;

/** Follows the attempts that this node has leased: it starts them, aborts them, and decides who is to blame. */
export class ActionRunner {
  /** The attempts whose outcomes have yet to be committed. */
  readonly finished = new Set<Attempt>();
  /** Whether new attempts may start. False while the node is leaving. */
  accepts = true;
  private readonly pool: ActionPool;
  private readonly held = new Map<string, Attempt>();
  /** The attempts that have begun. After an abort, the timer ends the attempt by force. */
  private readonly running = new Map<Attempt, { readonly began: number; timer?: Timer }>();
  private readonly loads = new Map<Action, Load>();
  private readonly failures: Complaints;

  constructor(
    private readonly ports: Ports,
    private readonly own: RunnerPorts,
  ) {
    this.failures = new Complaints(ports.Logger, ports.Clock);
    this.pool = own.pool({
      hasSlot: (action) => this.loadOf(action).running < action.concurrency,
      begin: (attempt) => this.begin(attempt),
      timedOut: (attempt, isDoubtful) => {
        const error = `it has not ended within ${attempt.action.timeout} ms`;
        const doubt = {
          kind: 'interrupted',
          error: `${error}, but its process was busy`,
          isolate: true,
        } as const;
        this.abortAttempt(attempt, isDoubtful ? doubt : { kind: 'failed', error }, 'timedOut');
      },
      ended: (attempt, outcome) => this.ended(attempt, outcome),
      roomFreed: () => own.report(),
    });
  }

  /** Whether a process could start a further attempt soon. */
  get hasRoom(): boolean {
    return this.pool.hasRoom;
  }

  /** See {@link ActionPool.lacksMemory}. */
  get lacksMemory(): boolean {
    return this.pool.lacksMemory;
  }

  /** Whether the jobs of this action take long enough here to be worth sharing with other nodes. */
  isLoadedBy(action: Action): boolean {
    return this.loadOf(action).averageMs >= SHORT_MS;
  }

  isShort(action: Action): boolean {
    return this.loadOf(action).ended >= AVERAGE_SPAN && !this.isLoadedBy(action);
  }

  /** Returns the attempt to which a lease of this node belongs, or undefined if the node has restarted since. */
  attemptOf(timer: number, number: number): Attempt | undefined {
    return this.held.get(keyOf({ timer, number }));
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
        if (safe && this.accepts && attempt.phase === 'waiting') this.pool.submit(attempt);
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

  /** Aborts the attempts whose leases the other nodes have ended. That can happen without a loss of quorum. */
  abortUnleased(): void {
    if (this.held.size === 0) return;
    const own = allLeases(this.own.keyspace()).filter(({ node }) => node === this.ports.Cluster.nodeId);
    const leased = new Set(own.map(keyOf));
    for (const [key, attempt] of this.held)
      if (!leased.has(key))
        this.abortAttempt(attempt, { kind: 'interrupted', error: 'its node has lost the lease on its job' });
  }

  /** Accepts no further attempts, ends the running ones, and then lets the processes exit. */
  drain(): Promise<void> | undefined {
    this.accepts = false;
    if (this.held.size + this.leasesOfOthers().length === 0) return this.pool.endProcesses();
    return this.endAttempts().then(() => this.pool.endProcesses());
  }

  stop(): void {
    this.abort('its node has stopped');
    this.pool.stop();
  }

  /**
   * Ends the attempts in three steps: they may finish, then they get their signal and may clean up, and then they are
   * killed. Resolves when their outcomes are committed, or cannot be. Nodes that stop together wait for each other's
   * attempts, because the last ones would otherwise lose quorum.
   */
  private endAttempts(): Promise<void> {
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
        const isAwaited = ({ mark }: Lease): boolean => mark === 'stopping' || now < began + COMPANY_MS;
        if (isDone && (now > killAt + REPORT_MS || !this.leasesOfOthers().some(isAwaited))) return resolve();
        if (now > abortAt) this.abort('its node is stopping');
        if (now > killAt) for (const attempt of this.running.keys()) this.pool.evict(attempt);
        timer.start(DRAIN_POLL_MS);
      });
      timer.start(DRAIN_POLL_MS);
    });
  }

  /** Returns the leases of the other ring members, or none if the ring cannot record their outcomes. */
  private leasesOfOthers(): Lease[] {
    const { nodeId, view, quorate } = this.ports.Cluster;
    const leases = quorate ? allLeases(this.own.keyspace()) : [];
    return leases.filter(({ node }) => node !== nodeId && view.members.includes(node));
  }

  /** Returns undefined if the job was cancelled or completed while the attempt was waiting for a process. */
  private begin(attempt: Attempt): AttemptOrder | undefined {
    const { ports, own } = this;
    const { action, timer, id, run, line } = attempt;
    if (actionId(own.keyspace(), timer) !== id) return void this.ended(attempt, { kind: 'unstarted' });
    attempt.phase = 'running';
    this.running.set(attempt, { began: ports.Clock.now() });
    this.loadOf(action).running++;
    if (attempt.mayWait) own.report();
    const settings = { ...own.settings(), ...secretSettings(ports.Config) };
    const isShort = this.isShort(action);
    return { name: action.name, id, number: run, line, timeout: action.timeout, settings, isShort };
  }

  /** Aborts the signal. The attempt keeps its slot, because its code may go on, but only for a bounded time. */
  private abortAttempt(
    attempt: Attempt,
    reason: Unfinished,
    phase: 'timedOut' | 'revoked' = 'revoked',
  ): void {
    if (attempt.phase === 'revoked' || attempt.phase === 'ended') return;
    const { action, number } = attempt;
    attempt.phase = phase;
    attempt.outcome ??= reason;
    const running = this.running.get(attempt);
    if (running !== undefined) {
      // The time doubles with each failure, so that a job that is merely slow finishes in the end.
      const patience = Math.max(MIN_PATIENCE_MS, PATIENCE_IN_TIMEOUTS * action.timeout) * 2 ** (number - 1);
      running.timer ??= this.ports.Timers.timer(() => this.pool.evict(attempt));
      running.timer.start(phase === 'timedOut' ? Math.min(MAX_PATIENCE_MS, patience) : graceOf(action));
    }
    this.pool.abort(attempt, reason.error, phase === 'timedOut');
  }

  private ended(attempt: Attempt, reported: Outcome): void {
    const { ports, own } = this;
    const { action } = attempt;
    const { began, timer } = this.running.get(attempt) ?? {};
    this.running.delete(attempt);
    timer?.stop();
    let outcome = judged(reported, attempt.outcome);
    if ('error' in outcome) {
      this.warn(attempt, outcome);
      // The error is replicated and stored.
      outcome = { ...outcome, error: ports.Config.redact?.(outcome.error) ?? outcome.error };
    }
    const load = this.loadOf(action);
    const tookMs = began === undefined ? UNSTARTED_MS : ports.Clock.now() - began;
    load.ended++;
    load.averageMs += (tookMs - load.averageMs) / AVERAGE_SPAN;
    if (began !== undefined) load.running--;
    if (began !== undefined) own.statistics.add(action.name, outcome.kind === 'failed', began);
    attempt.phase = 'ended';
    attempt.outcome = outcome;
    this.finished.add(attempt);
    own.report();
  }

  private loadOf(action: Action): Load {
    if (!this.loads.has(action)) this.loads.set(action, { running: 0, ended: 0, averageMs: 0 });
    return this.loads.get(action)!;
  }

  private warn({ action, timer, run, isOnlyChance }: Attempt, { kind, error, stack }: Unfinished): void {
    const what = kind === 'failed' || isOnlyChance ? 'failed' : 'was interrupted';
    const message = `action ${action.name} ${timer} ${what} in attempt ${run}: ${error}${stack ?? ''}`;
    this.failures.warn(message, `${action.name} ${what}`);
  }
}

/**
 * Returns the final outcome of an attempt. The node decides it, because a job that computes can see its lock's signal
 * abort before its process has heard of the abort.
 */
function judged(reported: Outcome, abort: Outcome | undefined): Outcome {
  if (abort === undefined || reported.kind === 'unstarted') return reported;
  if (reported.kind === 'completed') return reported.hasSignal ? abort : reported;
  // Whatever a job throws after the abort of its signal is a consequence of that abort.
  return reported.terminal ? reported : { ...abort, ...(reported.isolate && { isolate: true }) };
}

function keyOf({ timer, number }: Pick<Attempt, 'timer' | 'number'>): string {
  return `${timer} ${number}`;
}
