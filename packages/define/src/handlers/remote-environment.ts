import { Logger } from '@coterie/contract';
import { loggerOf } from '@coterie/contract/host';
import { describe, type HandlerEnvironment } from './invocation.js';
import type { Report } from './query-job.js';

const BUG_TYPES = [TypeError, ReferenceError, RangeError];

/** The environment of queries outside the ring's thread. The logger is its only injected object. */
export function remoteEnvironment(report: (report: Report) => void): HandlerEnvironment {
  const logger = loggerOf((level, message) => report({ kind: 'log', level, message: String(message) }));
  return {
    injected: ({ spec }) =>
      Object.fromEntries(
        Object.entries(spec.inject ?? {}).flatMap(([key, token]) =>
          token === Logger ? [[key, logger]] : [],
        ),
      ),
    randomId: () => '',
    warn: (message) => logger.warn(message),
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
