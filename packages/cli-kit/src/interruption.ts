import { outputFailed } from './output.js';

/**
 * Returns a signal that aborts when this process receives SIGINT, SIGTERM or SIGHUP. If the process receives the same
 * signal a second time, it ends immediately. The signal also aborts when standard output cannot be written, as on a full
 * disk.
 * @param other an additional signal that also aborts the returned signal
 */
export function interruption(other?: AbortSignal): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, abort);
  outputFailed.addEventListener('abort', abort, { once: true });
  other?.addEventListener('abort', abort, { once: true });
  return controller.signal;
}
