import { token } from './token.js';

/** Monotonic time and wall-clock time. */
export interface Clock {
  /**
   * Returns the monotonic time in milliseconds, including fractions, since an arbitrary origin. The value never
   * decreases.
   */
  now(): number;
  /** Returns the wall-clock time in milliseconds since the Unix epoch. The value may jump forwards or backwards. */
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

/** Creates timers. Use this port instead of `setTimeout`, so that tests can simulate the passage of time. */
export interface Timers {
  /** Creates a stopped timer that calls `expire` each time it expires. An engine's timers end with the engine. */
  timer(expire: () => void): Timer;
}
export const Timers = token<Timers>('Timers');

/** The source of random numbers. Use no other source, so that the simulator can make a run reproducible with a seed. */
export interface Random {
  /** Returns a random integer from 0 to `bound - 1`. */
  below(bound: number): number;
}
export const Random = token<Random>('Random');

/**
 * Writes to the node's log. An engine's logger marks each line with the engine's name. Each logging method takes a
 * message and, optionally, structured fields to log with it.
 */
export interface Logger {
  error(message: string, fields?: Record<string, unknown>): void;
  warn(message: string, fields?: Record<string, unknown>): void;
  /**
   * Logs a significant event, such as a start, a stop, or a change of membership or quorum. Only a daemon's logger has
   * this level.
   */
  notice?(message: string, fields?: Record<string, unknown>): void;
  info(message: string, fields?: Record<string, unknown>): void;
  debug(message: string, fields?: Record<string, unknown>): void;
  trace(message: string, fields?: Record<string, unknown>): void;
  /** Whether this level is logged. Check it before you build an expensive message. */
  enabled(level: 'debug' | 'trace'): boolean;
}
export const Logger = token<Logger>('Logger');

/** Logs at the level `notice` if the logger has that level, and otherwise at `info`. */
export function logNotice(log: Logger, ...line: Parameters<Logger['info']>): void {
  (log.notice ?? log.info).apply(log, line);
}

/** A counter that an engine increments. The executive publishes its value in the database. */
export interface Counter {
  value: number;
}

/** Creates an engine's counters. The executive publishes their values in the database as `stats.NAME.*`. */
export interface Counters {
  /** Returns the engine's counter with this name. Each call with the same name returns the same object. */
  counter(name: string): Counter;
}
export const Counters = token<Counters>('Counters');

/**
 * Creates a logger that passes messages of the levels `error`, `warn` and `info` to `write`, and discards `debug` and
 * `trace` messages.
 */
export function loggerOf(
  write: (level: 'error' | 'warn' | 'info', message: string, fields?: Record<string, unknown>) => void,
): Logger {
  const error = write.bind(null, 'error');
  const warn = write.bind(null, 'warn');
  const info = write.bind(null, 'info');
  return { error, warn, info, debug: () => undefined, trace: () => undefined, enabled: () => false };
}
