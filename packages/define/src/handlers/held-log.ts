import { attempt, type Logger } from '@coterie/contract';
import { checkValue, copyOf } from '../wire/values.js';

const LEVELS = ['error', 'warn', 'notice', 'info', 'debug', 'trace'] as const;
/** An endless loop must not fill the memory, so further lines are logged at once. */
const MAX_HELD_LINES = 1000;

/** Holds back what a command logs until it is known whether the command has to run again. */
export class HeldLog {
  private lines: (() => void)[] | undefined;

  /** Returns a logger whose lines can be held. */
  wrap(logger: Logger): Logger {
    const wrapped = Object.create(logger) as Logger;
    const define = (name: string, value: unknown): unknown =>
      Object.defineProperty(wrapped, name, { value, enumerable: true });
    define('enabled', (level: 'debug' | 'trace') => logger.enabled(level));
    for (const level of LEVELS.filter((each) => each in logger))
      define(level, (message: string, fields?: Record<string, unknown>) => {
        if ((level === 'debug' || level === 'trace') && !logger.enabled(level)) return;
        if (this.lines?.length === MAX_HELD_LINES) this.release();
        if (this.lines === undefined) return logger[level]!(message, fields);
        // The command may change the fields later.
        const copy = (attempt(() => plainCopyOf(fields)) ?? fields) as typeof fields;
        this.lines.push(() => logger[level]!(message, copy));
      });
    return wrapped;
  }

  hold(): void {
    this.lines = [];
  }

  drop(): void {
    this.lines = undefined;
  }

  /** Logs the held lines, and stops holding. */
  release(): void {
    const { lines } = this;
    this.lines = undefined;
    lines?.forEach((log) => log());
  }
}

/** @throws Error unless the value is plain data, because a cycle would be copied until the stack overflows */
function plainCopyOf(value: unknown): unknown {
  checkValue(value);
  return copyOf(value);
}
