import { token } from './token.js';

/** Monotonic time and wall-clock time. */
export interface Clock {
  /** Monotonic milliseconds since an arbitrary origin, with fractions. The value never decreases. */
  now(): number;
  /** Milliseconds since the Unix epoch. It may jump. */
  wall(): number;
}
export const Clock = token<Clock>('Clock');

/** A one-shot timer that can be restarted without an allocation. */
export interface Timer {
  /** Starts or restarts the timer, so that it expires after `milliseconds`. */
  start(milliseconds: number): void;
  stop(): void;
  readonly running: boolean;
}

export interface Timers {
  /** Creates a stopped timer that calls `expire` each time it expires. An engine's timers end with the engine. */
  timer(expire: () => void): Timer;
}
export const Timers = token<Timers>('Timers');

/** The only source of random numbers. The simulator gives it a seed. */
export interface Random {
  /** A random integer from 0 to `bound - 1`. */
  below(bound: number): number;
}
export const Random = token<Random>('Random');

export interface Logger {
  error(message: string, fields?: Record<string, unknown>): void;
  warn(message: string, fields?: Record<string, unknown>): void;
  /** For starts, stops, membership and quorum. Only a daemon's log has this level. */
  notice?(message: string, fields?: Record<string, unknown>): void;
  info(message: string, fields?: Record<string, unknown>): void;
  debug(message: string, fields?: Record<string, unknown>): void;
  trace(message: string, fields?: Record<string, unknown>): void;
  /** Whether this level is logged. Check it before you build an expensive message. */
  enabled(level: 'debug' | 'trace'): boolean;
}
export const Logger = token<Logger>('Logger');

/** Logs at the level `notice`, or else at `info`. */
export function logNotice(log: Logger, ...line: Parameters<Logger['info']>): void {
  (log.notice ?? log.info).apply(log, line);
}

/** A number that the engine counts up. The executive shows it in the database. */
export interface Counter {
  value: number;
}

export interface Counters {
  /** Returns the engine's counter with this name, the same object each time. */
  counter(name: string): Counter;
}
export const Counters = token<Counters>('Counters');

/** A logger that passes errors, warnings and information to `write`, and has no debug or trace level. */
export function loggerOf(
  write: (level: 'error' | 'warn' | 'info', message: string, fields?: Record<string, unknown>) => void,
): Logger {
  const error = write.bind(null, 'error');
  const warn = write.bind(null, 'warn');
  const info = write.bind(null, 'info');
  return { error, warn, info, debug: () => undefined, trace: () => undefined, enabled: () => false };
}
