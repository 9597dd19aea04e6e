import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

const CALL = `
  const { parentPort, workerData: { module, name, args } } = require('node:worker_threads');
  import(module).then((exports) => parentPort.postMessage(exports[name](...args)));
`;

/**
 * Calls a module's function in a worker thread. Checking a recording takes seconds, in which this process must go on serving
 * the other clusters.
 *
 * @param module the URL of the module
 */
export async function inThread<F extends (...args: never[]) => unknown>(
  module: string,
  name: string,
  ...args: Parameters<F>
): Promise<ReturnType<F>> {
  const worker = new Worker(CALL, { eval: true, workerData: { module, name, args } });
  const [result] = (await once(worker, 'message')) as [ReturnType<F>];
  return result;
}
