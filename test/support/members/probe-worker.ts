/* The second user has a thread of its own, so that its latencies do not include the load generator's event loop. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { User } from './http-user.js';

const INTERVAL_MS = 20;

let isRunning = true;
parentPort!.once('message', () => (isRunning = false));
const user = new User(workerData as string, 'ann', () => isRunning);
const latencies: number[] = [];
for (; user.isRunning(); await sleep(INTERVAL_MS)) {
  const began = performance.now();
  await user.call('get', '[7]');
  latencies.push(performance.now() - began);
  if (latencies.length % 20 > 0) continue;
  await user.call('put', '[8]');
  (await user.send('get', '[8]', 'text/event-stream'))?.destroy();
}
parentPort!.postMessage([latencies.sort((a, b) => a - b), [...user.statuses]]);
