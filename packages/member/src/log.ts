import { inspect } from 'node:util';
import type { Logger } from '@coterie/sdk';
import { loggerOf } from '@coterie/sdk/host';
import { attempt, oneLine } from '@coterie/sdk/internal';

export type LogLevel = 'error' | 'warn' | 'info';

export type Log = (level: LogLevel, message: string) => void;

/** Shows what needs attention on standard error. */
export const attention: Log = (level, message) => {
  if (level === 'error' || level === 'warn') process.stderr.write(`coterie: ${message}\n`);
};

/** What identifies a line of the executive, apart from its text. */
export interface Origin {
  readonly subsystem: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** The loggers of the executive's parts, which write to `log`. */
export function logsTo(
  log: (level: LogLevel, message: string, origin: Origin) => void,
): (subsystem: string) => Logger {
  return (subsystem) =>
    loggerOf((level, message, fields) => {
      const line = `${subsystem}: ${message}${fields === undefined ? '' : ` ${textOf(fields)}`}`;
      log(level, oneLine(line), { subsystem, fields: fields ?? {} });
    });
}

/** JSON cannot express a bigint or a cycle. */
function textOf(fields: Origin['fields']): string {
  return attempt(() => JSON.stringify(fields)) ?? inspect(fields, { breakLength: Infinity, compact: true });
}
