import {
  type Clock,
  type Counter,
  type Database,
  type Limit,
  type Logger,
  type Refusals,
  reportProblem,
  type Timer,
  type Timers,
} from '@coterie/contract';
import type { CounterRegistry } from './counters.js';

const LOG_INTERVAL_MS = 60_000;
const SHOWN_MS = 5 * 60_000;
const MAX_NAME_CHARS = 32;
/** A plugin that puts its callers' input into names must not fill the database. Further limits count as `other`. */
const MAX_LIMITS_PER_SOURCE = 64;

interface RefusalPorts {
  readonly database: Database;
  readonly counters: CounterRegistry;
  readonly clock: Clock;
  readonly timers: Timers;
  logs(source: string): Logger;
}

interface ReachedLimit {
  /** The kind of its problem. */
  readonly kind: string;
  readonly counter: Counter;
  readonly expiry: Timer;
  loggedAt: number;
}

/** Publishes a node's refusals: in the log, as `stats.SOURCE.limit.NAME.refusals`, and as the problem `limit_NAME`. */
export class RefusalRegistry {
  private readonly sources = new Map<string, Map<string, ReachedLimit>>();
  private stopped = false;

  constructor(private readonly ports: RefusalPorts) {}

  of(source: string): Refusals {
    return { report: (limit, count = 1) => this.report(source, limit, count) };
  }

  stop(): void {
    this.stopped = true;
    for (const limits of this.sources.values()) for (const { expiry } of limits.values()) expiry.stop();
  }

  private report(source: string, { name, what, hint }: Limit, count: number): void {
    if (this.stopped) return;
    const { ports } = this;
    const reached = this.sources.get(source)?.get(name) ?? this.register(source, name);
    reached.counter.value += count;
    reached.expiry.start(SHOWN_MS);
    const now = ports.clock.now();
    if (now - reached.loggedAt < LOG_INTERVAL_MS) return;
    reached.loggedAt = now;
    ports.logs(source).warn(`${what} ${hint}`, { code: 'COTERIE_W_LIMIT', total: reached.counter.value });
    reportProblem(ports.database, source, reached.kind, { what: `${source}: ${what}`, hint });
  }

  private register(source: string, given: string): ReachedLimit {
    const { database, counters, timers } = this.ports;
    const limits = this.sources.get(source) ?? new Map<string, ReachedLimit>();
    const name =
      limits.size < MAX_LIMITS_PER_SOURCE ? given.slice(0, MAX_NAME_CHARS).replaceAll(/\W/g, '_') : 'other';
    const kind = `limit_${name}`;
    const reached = limits.get(name) ?? {
      kind,
      counter: counters.at(`stats.${source}.limit.${name}.refusals`),
      expiry: timers.timer(() => reportProblem(database, source, kind, undefined)),
      loggedAt: -Infinity,
    };
    this.sources.set(source, limits.set(name, reached));
    return reached;
  }
}
