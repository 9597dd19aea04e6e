interface Listeners {
  readonly all: Set<() => void>;
  readonly callAll: () => void;
}

const listeners = new WeakMap<AbortSignal, Listeners>();

/**
 * Calls `listener` when the signal aborts, or immediately if it has already aborted. All callers that wait for the same
 * signal share a single event listener on it.
 * @returns a function that removes the listener
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted === true) listener();
  if (signal === undefined || signal.aborted) return () => undefined;
  const { all, callAll } = listeners.get(signal) ?? listenersFor(signal);
  if (all.size === 0) signal.addEventListener('abort', callAll, { once: true });
  all.add(listener);
  return () => {
    // Node.js keeps a signal of `AbortSignal.any` alive while it has a listener.
    if (all.delete(listener) && all.size === 0) signal.removeEventListener('abort', callAll);
  };
}

function listenersFor(signal: AbortSignal): Listeners {
  const all = new Set<() => void>();
  const made = { all, callAll: () => all.forEach((each) => each()) };
  listeners.set(signal, made);
  return made;
}

/**
 * Runs `work` with a new `AbortController`. The controller is aborted when `signal` aborts, or when `work` has
 * finished.
 */
export async function withController<T>(
  signal: AbortSignal,
  work: (controller: AbortController) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const stop = onAbort(signal, () => controller.abort(signal.reason));
  try {
    return await work(controller);
  } finally {
    stop();
    controller.abort(null);
  }
}

/**
 * Returns a promise that settles like `promise`, but rejects with the signal's reason as soon as the signal aborts. The
 * original promise is not affected, so other callers can share it.
 */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const stop = onAbort(signal, () => reject(signal.reason as Error));
    void Promise.resolve(promise).finally(stop).then(resolve, reject);
  });
}

/** Resolves after `milliseconds`, or as soon as the signal aborts. It never rejects. */
export async function sleep(milliseconds: number, signal: AbortSignal): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const elapsed = new Promise((resolve) => (timer = setTimeout(resolve, milliseconds)));
  await unlessAborted(elapsed, signal).catch(() => clearTimeout(timer));
}
