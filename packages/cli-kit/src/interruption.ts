/**
 * Returns a signal that aborts when the user or the system asks this process to end. A second request ends it at once.
 * @param other another signal that aborts the returned one
 */
export function interruption(other?: AbortSignal): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, abort);
  other?.addEventListener('abort', abort, { once: true });
  return controller.signal;
}
