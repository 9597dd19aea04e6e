import { serialize } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { slicesOf, type Change } from './database.js';
import type { Seal } from './format.js';
import { Corruption } from './level-errors.js';

/** LevelDB copies a batch whenever its size has doubled. Above this size, one copy would block the event loop for too long. */
const LARGE_COMMIT_BYTES = 16 * 1024 * 1024;

export interface LargeCommit {
  readonly path: string;
  /** The commit at which the database was closed. */
  readonly base: number;
  readonly seal: Seal;
  readonly whole: boolean;
}

export type WorkerMessage = 'next' | 'committed' | { readonly error: string; readonly corruption: boolean };

export function isLarge(changes: readonly Change[]): boolean {
  let bytes = 0;
  for (const [key, value] of changes) bytes += key.length + (value?.length ?? 0);
  return bytes > LARGE_COMMIT_BYTES;
}

/** Writes one atomic batch from a worker thread. The database must be closed, and is closed again when this settles. */
export function commitInWorker(commit: LargeCommit, changes: readonly Change[]): Promise<void> {
  const slices = slicesOf(changes);
  const worker = new Worker(new URL('large-commit-worker.js', import.meta.url), {
    workerData: commit,
    execArgv: [],
    env: {},
  });
  let failure: Error | undefined = new Error('the thread that writes has ended early');
  worker.on('error', (error) => (failure = error));
  worker.on('message', (message: WorkerMessage) => {
    // Unlike a structured clone, `serialize` does not copy the whole buffer behind each view.
    if (message === 'next') worker.postMessage(serialize(slices.next().value));
    else if (message === 'committed') failure = undefined;
    else failure = message.corruption ? new Corruption(message.error) : new Error(message.error);
  });
  return new Promise((resolve, reject) => worker.once('exit', () => (failure ? reject(failure) : resolve())));
}
