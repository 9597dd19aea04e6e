import { LimitError, isOutOfRoom } from '../wire/limit-error.js';
import { nameOf } from './invocation.js';
import { TemporaryError } from './rows.js';
import { hasIdentity } from '../wire/index.js';

const BUGS = [TypeError, ReferenceError, RangeError, SyntaxError];
const MAX_NAME_CHARS = 200;

/**
 * The error that the caller of this line gets. An end user gets what the author has thrown on purpose, but nothing that
 * may name the key of a row or the path of a file.
 */
export function errorForCaller(line: string, error: unknown): unknown {
  if (error instanceof LimitError) {
    if (isOutOfRoom(error)) return error;
    // The caller may have made many calls, and an uncaught error shows only its message.
    const reason = error.kind === 'FATAL' && hasIdentity(line) ? 'no node runs this call' : error.message;
    const name = nameOf(line).slice(0, MAX_NAME_CHARS);
    return reason.startsWith(`${name} has `) ? error : new LimitError(error.kind, `${name}: ${reason}`);
  }
  if (!hasIdentity(line) || !(error instanceof Error)) return error;
  if (error instanceof TemporaryError) return new Error('the call is not possible while the tables change');
  if (isBug(error)) return new TypeError('the engine has failed: its log has the cause');
  const { table, unique } = error as { table?: unknown; unique?: unknown };
  if (typeof table !== 'string' || !Array.isArray(unique)) return error;
  const message = `another row of ${table} has the same ${unique.join(' and ')}, which must be unique`;
  return Object.assign(new Error(message), { table, unique });
}

/** Whether the error is a bug whose cause the caller does not see, so that the log has to show it. */
export function isConcealedBug(line: string, error: unknown): boolean {
  return hasIdentity(line) && error instanceof Error && !(error instanceof LimitError) && isBug(error);
}

/** Whether the author's code has thrown this on purpose. */
export function isDeliberate(error: unknown): boolean {
  if (!(error instanceof Error)) return true;
  return !(error instanceof LimitError || error instanceof TemporaryError || isBug(error));
}

/** Errors of Node.js and of the operating system count as bugs too. */
function isBug(error: Error & { code?: unknown }): boolean {
  return (
    BUGS.some((type) => error instanceof type) ||
    'syscall' in error ||
    (typeof error.code === 'string' && /^(ERR_|MODULE_NOT_FOUND$)/.test(error.code) && isOfNode(error))
  );
}

/** Checks the stack, because authors may use codes with the same prefix as Node.js. */
function isOfNode({ stack = '' }: Error): boolean {
  return /^AssertionError/.test(stack) || /^\s+at .*/m.exec(stack)?.[0].includes('node:') === true;
}
