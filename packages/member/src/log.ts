import type { Logger } from '@coterie/sdk';
import { loggerOf } from '@coterie/sdk/internal';

export type LogLevel = 'error' | 'warn' | 'info';

/** Takes a line of the member's log. */
export type Log = (level: LogLevel, message: string) => void;

/** Shows what needs attention on standard error. */
export const attention: Log = (level, message) => {
  if (level === 'error' || level === 'warn') process.stderr.write(`coterie: ${message}\n`);
};

/** The loggers of the executive's parts, which write to `log`. */
export function logsTo(log: Log): (subsystem: string) => Logger {
  return (subsystem) =>
    loggerOf((level, message, fields) =>
      log(level, `${subsystem}: ${message}${fields === undefined ? '' : ` ${JSON.stringify(fields)}`}`),
    );
}
