import { Complaints } from '../../complaints.js';
import type { CallStatistics } from '../call-statistics.js';
import { clientOn, type EngineClient } from '../client.js';
import type { EngineDescription } from '../definition.js';
import type { Ports } from '../ports.js';
import { readValue } from '../values.js';
import { explain } from '../work/failures.js';
import { isTerminal } from '../work/terminal-error.js';
import type { Action } from './action.js';
import type { Loopback } from './loopback.js';

/** One run of a scheduled action. */
export interface Attempt {
  readonly action: Action;
  readonly timer: number;
  readonly number: number;
  readonly id: string;
  /** The call, serialised. */
  readonly line: string;
  /** Set when it has failed. */
  error?: string;
  /** True: it has thrown a `TerminalError`. */
  terminal?: boolean;
}

export interface RunnerPorts {
  readonly engine: EngineDescription;
  readonly loopback: Loopback;
  readonly statistics: CallStatistics;
  /** The settings, and what the engine injects. */
  context(): object;
  /** An attempt has ended. */
  report(): void;
}

/** Runs the attempts on which this node has a lease. */
export class ActionRunner {
  /** Those whose results have yet to be committed. */
  readonly finished = new Set<Attempt>();
  /** False: the node is leaving. */
  accepts = true;
  private readonly held = new Set<string>();
  /** Each ends a running attempt with this error. */
  private readonly running = new Set<(error: Error) => void>();
  private readonly clients = new Map<EngineDescription, EngineClient>();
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

  /** A record is committed. Returns the function that hears whether it is safe. */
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

  /** Other nodes are about to take over. */
  abort(reason: string): void {
    for (const end of [...this.running]) end(new Error(reason));
  }

  stop(): void {
    this.abort('its node has stopped');
    for (const client of this.clients.values()) void client.close();
    this.own.loopback.close();
  }

  private start(attempt: Attempt): void {
    const { ports, own, running } = this;
    const { name, run, timeout } = attempt.action;
    const controller = new AbortController();
    const began = ports.Clock.now();
    const end = (...thrown: unknown[]): void => {
      if (!running.delete(end)) return;
      timer.stop();
      if (thrown.length > 0) {
        attempt.error = explain(thrown[0]);
        attempt.terminal = isTerminal(thrown[0]);
        this.failures.warn(
          `action ${name} ${attempt.timer} failed in attempt ${attempt.number}: ${attempt.error}`,
          name,
        );
      }
      own.statistics.add(name, thrown.length > 0, began);
      this.finished.add(attempt);
      controller.abort(...thrown);
      own.report();
    };
    const timer = ports.Timers.timer(() => end(new Error(`it has not ended within ${timeout} ms`)));
    timer.start(timeout);
    running.add(end);
    // The author's code must not run inside the delivery of a message.
    Promise.resolve()
      .then(() => {
        const [, ...args] = readValue(attempt.line) as never[];
        const context = this.contextOf(attempt, controller.signal) as never;
        return (ports.ActionFakes?.(own.engine.name, name) ?? run)(context, ...args);
      })
      .then(() => end(), end);
  }

  private contextOf({ id, number, action }: Attempt, signal: AbortSignal): object {
    const use = (engine: EngineDescription): EngineClient => {
      if (!this.clients.has(engine))
        this.clients.set(engine, clientOn(engine, this.own.loopback.host(engine.service)));
      // All attempts share the client.
      const close = (): Promise<void> => Promise.resolve();
      const client = this.clients.get(engine)!.withOptions({ signal, timeout: action.timeout });
      return { ...client, close, [Symbol.asyncDispose]: close };
    };
    const call = (name: string, ...args: unknown[]): Promise<unknown> =>
      use(this.own.engine).call(name, ...args);
    return { ...this.own.context(), id, attempt: number, signal, use, call };
  }
}

function keyOf({ timer, number }: Pick<Attempt, 'timer' | 'number'>): string {
  return `${timer} ${number}`;
}
