import { type Counter, reportProblem, type Timer } from '@coterie/contract';
import { abridged } from '@coterie/contract/host';
import { describe, type HandlerEnvironment } from '../handlers/invocation.js';
import { isOutOfRoom } from '../wire/limit-error.js';
import type { Ports } from './ports.js';

const LOG_INTERVAL_MS = 1000;
/** Each source gets one line per interval, so that one that keeps throwing does not hide the others. */
const MAX_SOURCES = 10;
/** How long the status shows the last bug. */
const SHOWN_MS = 5 * 60_000;

/**
 * Counts and logs what handlers throw. An error that reaches its caller is a deliberate refusal, and is
 * logged only if its type indicates a bug.
 */
export class ErrorLog {
  private readonly errors: Counter;
  private readonly expiry: Timer;
  /** The sources of the errors that were logged in the current interval. */
  private readonly logged = new Set<string>();
  private intervalEnd = -Infinity;

  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
  ) {
    this.errors = ports.Counters.counter('errors');
    this.expiry = ports.Timers.timer(() => this.clear());
  }

  readonly threw: HandlerEnvironment['threw'] = (where, error, answered) => {
    const { engine, ports } = this;
    this.errors.value++;
    // A full engine is not a bug. The problem `full` and the failed work already report it.
    if (isOutOfRoom(error)) return;
    const isBug =
      error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
    if ((answered && !isBug) || !this.admits(where)) return;
    const { name, message } = describe(error);
    const text = (error instanceof Error ? error.stack : undefined) ?? message;
    ports.Logger.error(`${where} threw: ${abridged(String(text))}`, { code: 'COTERIE_E_CALL_FAILED' });
    reportProblem(ports.Database, engine, 'threw', {
      what: `A handler of the engine ${engine} has a bug: ${where} threw ${name ? `${name}: ` : ''}${message}`,
      hint: `The engine keeps working. The log contains the stack trace for the engine's author. This warning ends ${SHOWN_MS / 60_000} minutes after the last such error.`,
    });
    this.expiry.start(SHOWN_MS);
  };

  clear(): void {
    reportProblem(this.ports.Database, this.engine, 'threw', undefined);
  }

  private admits(source: string): boolean {
    const now = this.ports.Clock.now();
    if (now >= this.intervalEnd) {
      this.intervalEnd = now + LOG_INTERVAL_MS;
      this.logged.clear();
    }
    if (this.logged.has(source) || this.logged.size >= MAX_SOURCES) return false;
    this.logged.add(source);
    return true;
  }
}
