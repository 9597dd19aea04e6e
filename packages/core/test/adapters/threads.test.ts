import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { until } from '@coterie/test-support';
import { otherThreadsWork } from '../../dist/adapters/threads.js';

describe('the other threads of a process', () => {
  it('work until they have nothing left to do', async () => {
    const stop = new Int32Array(new SharedArrayBuffer(4));
    const code =
      'const { workerData } = require("worker_threads"); while (Atomics.load(workerData, 0) === 0);';
    const worker = new Worker(code, { eval: true, workerData: stop });
    await once(worker, 'online');
    await until(otherThreadsWork, 'a thread at work');
    Atomics.store(stop, 0, 1);
    await once(worker, 'exit');
    await until(() => !otherThreadsWork(), 'threads at rest');
  });
});
