/** The thread of `commitInWorker`. */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { Database, LOST, type Change } from './database.js';
import type { Seal } from './format.js';
import type { LargeCommit, WorkerMessage } from './large-commit.js';
import { Corruption, isCorruption, reason } from './level-errors.js';

const { path, base, whole } = workerData as LargeCommit;
const send = (message: WorkerMessage): void => parentPort!.postMessage(message);

/** It follows the last slice. */
let seal: Seal;

async function* slices(): AsyncGenerator<Change[], void> {
  for (;;) {
    send('next');
    const [next] = (await once(parentPort!, 'message')) as [Change[] | Seal];
    if (!Array.isArray(next)) return void (seal = next);
    yield next;
  }
}

let database: Database | undefined;
try {
  database = await Database.open(path, false);
  if ((await database.seal()).commit !== base) throw new Corruption(LOST);
  await database.write(slices(), () => seal, whole);
  await database.flushMemtable();
  send('committed');
} catch (error) {
  send({ error: reason(error), corruption: isCorruption(error) });
}
await database?.close();
