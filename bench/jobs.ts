/*
 * Background jobs on three members of Coterie, and on three workers of BullMQ with Redis, in turns on one machine.
 *
 * usage: npm run bench -- jobs [--before CHECKOUT --jobs 5000 --rounds 3 --only Coterie]
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { until } from '@coterie/test-support';
import { bullmq, CONCURRENCY, coterie, type JobQueue, type Product } from './jobs/queues.js';
import { median, printTable } from './report.js';

const BATCH = 100;
/** The jobs for the memory wait this long, and the memory is measured shortly before they end. */
const WAIT_MS = 5000;

const { values } = parseArgs({
  options: {
    before: { type: 'string' },
    jobs: { type: 'string', default: '5000' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string', default: '' },
  },
});

const products = Object.entries<Product>({
  Coterie: coterie(),
  ...(values.before !== undefined && { 'Coterie before': coterie(values.before) }),
  BullMQ: bullmq(false),
  'BullMQ, sandboxed': bullmq(true),
}).filter(([name]) => name.startsWith(values.only));

/** Returns the proportional set size of a process and its descendants, in MiB. */
function memoryOf(pid: number): number {
  const kib = Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))![1]);
  const children = readdirSync(`/proc/${pid}/task`).flatMap(
    (task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [],
  );
  return children.reduce((sum, child) => sum + memoryOf(Number(child)), kib / 1024);
}

const emptied = (queue: JobQueue): Promise<void> =>
  until(() => queue.isEmpty(), 'an empty queue', 600_000, 20);

/** Returns the empty jobs per second, from the first addition to the end of the last job. */
async function rateOf(queue: JobQueue, jobs: number): Promise<number> {
  const began = performance.now();
  for (let added = 0; added < jobs; added += BATCH) await queue.add(Math.min(BATCH, jobs - added), 0);
  await emptied(queue);
  return (1000 * jobs) / (performance.now() - began);
}

const results = new Map(products.map(([name]) => [name, { memory: [] as number[], rate: [] as number[] }]));
for (let round = 0; round < Number(values.rounds); round++)
  for (const [name, product] of products)
    await product(async (queue) => {
      const { memory, rate } = results.get(name)!;
      await queue.add(CONCURRENCY, WAIT_MS);
      await sleep(0.9 * WAIT_MS);
      memory.push(queue.pids.reduce((sum, pid) => sum + memoryOf(pid), 0));
      await emptied(queue);
      // The first run only warms the product up.
      await rateOf(queue, Number(values.jobs));
      rate.push(await rateOf(queue, Number(values.jobs)));
    });

printTable(
  'Background jobs',
  '',
  [...results.keys()],
  new Map([
    ['empty jobs a second', (name: string) => median(results.get(name)!.rate)],
    [`MiB for ${CONCURRENCY} jobs that await`, (name: string) => median(results.get(name)!.memory)],
  ]),
);
