import { Script, createContext } from 'node:vm';
import { LimitError } from '../../wire/limit-error.js';
import { holdingOutput } from './held-output.js';

let sandbox: { readonly context: { work?: (() => void) | undefined }; readonly script: Script } | undefined;

/**
 * The `Terminator` for hosts that offer none. It uses `vm`, which starts and joins a thread for each call.
 */
export function runTerminable(work: () => void, timeoutMs: number): boolean {
  if (timeoutMs === Infinity) {
    work();
    return true;
  }
  const { context, script } = (sandbox ??= { context: createContext({}), script: new Script('work()') });
  let finished = false;
  context.work = () => {
    work();
    finished = true;
  };
  return holdingOutput(() => {
    try {
      script.runInContext(context, { timeout: Math.ceil(timeoutMs), displayErrors: false });
    } catch (error) {
      if ((error as { code?: unknown } | undefined)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    } finally {
      context.work = undefined;
    }
    return finished;
  });
}

export class TimeLimitError extends LimitError {}

export function timeLimitExceeded(limitMs: number, setting = 'handlerTimeout'): TimeLimitError {
  return new TimeLimitError('TIME_LIMIT', `it was stopped after ${limitMs} ms (${setting})`);
}
