import { Complaints } from '@coterie/contract';
import type { CallStatistics } from '../call-statistics.js';
import type { SettingValues } from '../../definition/spec.js';
import { secretSettings } from '../node-settings.js';
import type { Ports } from '../ports.js';
import type { ActionPool } from './action-pool.js';
import type { Action } from '../../definition/action.js';
import type { Abort, Ended } from '../../workers/actions/attempt.js';

/**
 * How long a stopping node waits for running attempts, and then for its last record. A member has 5 s beyond
 * its hand-over.
 */
const DRAIN_MS = 4000;
const REPORT_MS = 500;
const DRAIN_POLL_MS = 10;

/** One run of a scheduled action. */
export interface Attempt {
  readonly action: Action;
  readonly timer: number;
  readonly number: number;
  readonly id: string;
  /** The call, serialised. */
  readonly line: string;
  /** Set when the attempt has failed. */
  error?: string;
  /** Whether the attempt has thrown a `TerminalError`. */
  terminal?: boolean;
}

export interface RunnerPorts {
  readonly pool: ActionPool;
  readonly statistics: CallStatistics;
  settings(): SettingValues;
  /** Called when an attempt has ended. */
  report(): void;
}

/** Runs the attempts on which this node has a lease. */
export class ActionRunner {
  /** The attempts whose results have yet to be committed. */
  readonly finished = new Set<Attempt>();
  /** Whether new attempts may start. False while the node is leaving. */
  accepts = true;
  private readonly held = new Set<string>();
  private readonly running = new Map<Attempt, Abort>();
  private readonly failures: Complaints;

  constructor(
    private readonly ports: Ports,
    private readonly own: RunnerPorts,
  ) {
    this.failures = new Complaints(ports.Logger, ports.Clock);
  }

  holds(timer: number, number: number): boolean {
    return this.held.has(keyOf({ timer, number }));
  }

  /** Called when a record is committed. Returns the callback for whether that record is safe. */
  committed(leased: readonly Attempt[], reported: readonly Attempt[]): (safe: boolean) => void {
    for (const attempt of reported) {
      this.finished.delete(attempt);
      this.held.delete(keyOf(attempt));
    }
    for (const attempt of leased) this.held.add(keyOf(attempt));
    return (safe) => {
      for (const attempt of leased) {
        if (safe) this.start(attempt);
        else this.held.delete(keyOf(attempt));
      }
      if (!safe && leased.length > 0) this.own.report();
    };
  }

  /** Aborts all running attempts, because other nodes are about to take over. */
  abort(reason: string): void {
    for (const abort of [...this.running.values()]) abort(reason);
  }

  /** Accepts no further attempts. Resolves when the results of all running ones are committed, or after a timeout. */
  drain(): Promise<void> | undefined {
    this.accepts = false;
    if (this.held.size === 0) return undefined;
    const { Clock, Timers } = this.ports;
    const abortAt = Clock.now() + DRAIN_MS;
    return new Promise((resolve) => {
      const timer = Timers.timer(() => {
        if (this.held.size === 0 || Clock.now() > abortAt + REPORT_MS) return resolve();
        if (Clock.now() > abortAt) this.abort('its node is stopping');
        timer.start(DRAIN_POLL_MS);
      });
      timer.start(DRAIN_POLL_MS);
    });
  }

  stop(): void {
    this.abort('its node has stopped');
    this.own.pool.stop();
  }

  private start(attempt: Attempt): void {
    const { ports, own, running } = this;
    const { action, id, number, line } = attempt;
    const { name, timeout } = action;
    const began = ports.Clock.now();
    const end: Ended = (failure) => {
      if (!running.delete(attempt)) return;
      timer.stop();
      // The error is replicated and stored.
      Object.assign(
        attempt,
        failure && { ...failure, error: ports.Config.redact?.(failure.error) ?? failure.error },
      );
      if (failure !== undefined)
        this.failures.warn(
          `action ${name} ${attempt.timer} failed in attempt ${number}: ${failure.error}`,
          name,
        );
      own.statistics.add(name, failure !== undefined, began);
      this.finished.add(attempt);
      own.report();
    };
    const settings = { ...own.settings(), ...secretSettings(ports.Config) };
    const abortSignal = own.pool.start({ name, id, number, line, timeout, settings }, end);
    const abort: Abort = (error) => {
      end({ error, terminal: false });
      abortSignal(error);
    };
    const timer = ports.Timers.timer(() => abort(`it has not ended within ${timeout} ms`));
    timer.start(timeout);
    running.set(attempt, abort);
  }
}

function keyOf({ timer, number }: Pick<Attempt, 'timer' | 'number'>): string {
  return `${timer} ${number}`;
}
