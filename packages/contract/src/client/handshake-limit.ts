import { unlessAborted } from '../portable/abort.js';

/** A socket's backlog and the daemon both drop connections beyond their limits, without a reason. */
const MAX_CONCURRENT = 64;

/** For each socket: the number of handshakes in progress, and those that wait. */
const sockets = new Map<string, { running: number; readonly waiting: Set<() => void> }>();

/** Limits this thread's concurrent handshakes with one daemon, so that each of a burst gets an answer. */
export async function limitHandshakes<T>(
  path: string,
  signal: AbortSignal | undefined,
  handshake: () => Promise<T>,
): Promise<T> {
  const socket = sockets.get(path) ?? { running: 0, waiting: new Set() };
  sockets.set(path, socket);
  const { waiting } = socket;
  let admit = (): void => undefined;
  try {
    if (socket.running < MAX_CONCURRENT) socket.running++;
    else await unlessAborted(new Promise<void>((resolve) => waiting.add((admit = resolve))), signal);
    signal?.throwIfAborted();
    return await handshake();
  } finally {
    // One that is aborted while it waits has no slot to pass on.
    if (!waiting.delete(admit)) {
      const [next] = waiting;
      if (next !== undefined) {
        waiting.delete(next);
        next();
      } else if (--socket.running === 0) sockets.delete(path);
    }
  }
}
