import { Worker } from 'node:worker_threads';
import type { Changes } from './changes.js';
import type { Change } from './database.js';
import type { Seal } from './format.js';
import { Corruption } from './level-errors.js';

export interface LargeCommit {
  readonly path: string;
  /** The commit at which the database was closed. */
  readonly base: number;
  readonly whole: boolean;
}

export type WorkerMessage = 'next' | 'committed' | { readonly error: string; readonly corruption: boolean };

/**
 * Writes one atomic batch from a worker thread. The database must be closed, and is closed again when this settles.
 * @returns false if the thread could not begin, as when an installation has removed its files
 */
export function commitInWorker(commit: LargeCommit, changes: Changes, seal: () => Seal): Promise<boolean> {
  const slices = sharedSlicesOf(changes);
  const worker = new Worker(new URL('large-commit-worker.js', import.meta.url), {
    workerData: commit,
    execArgv: [],
    env: {},
  });
  let failure: Error | undefined = new Error('the thread that writes has ended early');
  let hasBegun = false;
  const sendNext = (): void => {
    hasBegun = true;
    try {
      worker.postMessage(slices.next().value ?? seal());
    } catch (error) {
      failure = error as Error;
      void worker.terminate();
    }
  };
  worker.on('error', (error) => (failure = error));
  worker.on('message', (message: WorkerMessage) => {
    if (message === 'next') sendNext();
    else if (message === 'committed') failure = undefined;
    // Under `node --watch`, a thread also reports its imports.
    else if ('error' in message)
      failure = message.corruption ? new Corruption(message.error) : new Error(message.error);
  });
  return new Promise((resolve, reject) =>
    worker.once('exit', () =>
      failure && (hasBegun || failure instanceof Corruption) ? reject(failure) : resolve(hasBegun),
    ),
  );
}

/** Each slice overwrites the one before. Cloned slices would pile up as garbage in both threads. */
function* sharedSlicesOf(changes: Changes): Generator<Change[], void> {
  let shared = new Uint8Array(new SharedArrayBuffer(0));
  for (const slice of changes.slices()) {
    const bytes = bytesOf(slice);
    if (bytes > shared.length) shared = new Uint8Array(new SharedArrayBuffer(2 * bytes));
    let filled = 0;
    const share = (part: Uint8Array): Uint8Array => {
      shared.set(part, filled);
      return shared.subarray(filled, (filled += part.length));
    };
    yield slice.map(([key, value]) => [share(key), value && share(value)]);
  }
}

function bytesOf(changes: readonly Change[]): number {
  return changes.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
}
