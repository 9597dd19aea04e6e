import { describe, type HandlerEnvironment } from './invocation.js';
import { auditOf, type Ports } from './ports.js';

const LOG_INTERVAL_MS = 1000;

/** Counts and logs what handlers throw. An error that its caller gets is the engine's way to refuse, unless its type says that it is a bug. */
export function errorLog(ports: Ports): HandlerEnvironment['threw'] {
  const errors = ports.Counters.counter('errors');
  let suppressedUntil = -Infinity;
  return (where, error, answered) => {
    errors.value++;
    const isBug =
      error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
    const now = ports.Clock.now();
    if ((answered && !isBug) || now < suppressedUntil) return;
    suppressedUntil = now + LOG_INTERVAL_MS;
    const text = (error instanceof Error ? error.stack : undefined) ?? describe(error).message;
    auditOf(ports)?.threw(where, error);
    ports.Logger.error(`${where} threw: ${text}`, { code: 'COTERIE_E_CALL_FAILED' });
  };
}
