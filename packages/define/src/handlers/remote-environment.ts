import { Logger } from '@coterie/contract';
import { loggerOf } from '@coterie/contract/host';
import { describe, type HandlerEnvironment } from './invocation.js';
import type { Report } from './query-job.js';

const BUG_TYPES = [TypeError, ReferenceError, RangeError];
/** These limit one run of a query. The ring's thread writes each line, and a loop can send more than it can write. */
const MAX_LINES = 1000;
const MAX_CHARS = 1_000_000;
const DROPPED = `a query has logged more than ${MAX_LINES} lines or ${MAX_CHARS} characters in one run: its further lines are dropped`;

export interface QueryEnvironment extends HandlerEnvironment {
  /** Called before each run of a query. */
  begin?(): void;
}

/** The environment of queries outside the ring's thread. The logger is its only injected object. */
export function remoteEnvironment(report: (report: Report) => void): QueryEnvironment {
  let [lines, chars] = [0, 0];
  const isOverLimit = (): boolean => lines > MAX_LINES || chars > MAX_CHARS;
  const logger = loggerOf((level, text) => {
    if (isOverLimit()) return;
    const message = String(text);
    lines++;
    chars += message.length;
    report(
      isOverLimit() ? { kind: 'log', level: 'warn', message: DROPPED } : { kind: 'log', level, message },
    );
  });
  return {
    begin: () => void (lines = chars = 0),
    injected: ({ spec }) =>
      Object.fromEntries(
        Object.entries(spec.inject ?? {}).flatMap(([key, token]) =>
          token === Logger ? [[key, logger]] : [],
        ),
      ),
    randomId: () => '',
    threw: (where, error, answered) => report({ kind: 'threw', where, error: cloneable(error), answered }),
  };
}

/** Keeps what the log needs. The original may have fields that no message can carry. */
function cloneable(error: unknown): unknown {
  const { message } = describe(error);
  if (!(error instanceof Error)) return message;
  const Type = BUG_TYPES.find((each) => error instanceof each) ?? Error;
  return Object.assign(new Type(message), typeof error.stack === 'string' && { stack: error.stack });
}
