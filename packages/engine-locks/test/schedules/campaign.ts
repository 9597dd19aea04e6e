/*
 * Runs many random schedules on all processors and prints those with a violation.
 *
 * usage: node packages/engine-locks/dist-test/schedules/campaign.js [--from 1] [--count 20000]
 */
import { on, once } from 'node:events';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Worker, isMainThread, parentPort } from 'node:worker_threads';
import { runSeeds, type SeedResult } from '@coterie/test-support';
import { runSchedule } from './schedule.js';

if (isMainThread) {
  const { values } = parseArgs({
    options: {
      from: { type: 'string', default: '1' },
      count: { type: 'string', default: '20000' },
      workers: { type: 'string', default: `${availableParallelism()}` },
    },
  });
  const [from, count, workers] = [values.from, values.count, values.workers].map(Number) as [
    number,
    number,
    number,
  ];
  const threads = new Map<number, Worker>();
  const total = await runSeeds({ name: 'locks', from, count, jobs: workers }, async (seed, _, job) => {
    const thread = threads.get(job) ?? new Worker(fileURLToPath(import.meta.url));
    // A thread that throws has ended.
    threads.delete(job);
    thread.postMessage(seed);
    const [result] = (await once(thread, 'message')) as [SeedResult];
    threads.set(job, thread);
    if (seed % 1000 === 0) console.log(`seed ${seed} is done`);
    return result;
  });
  await Promise.all(Array.from(threads.values(), (thread) => thread.terminate()));
  console.log(
    `${total.seeds} schedules with ${total.sum('grants')} grants in ${total.seconds.toFixed(0)} s, ${total.failed} with violations`,
  );
} else {
  for await (const [seed] of on(parentPort!, 'message') as AsyncIterable<[number]>) {
    const { violations, grants } = await runSchedule(seed);
    const failure = violations.length === 0 ? undefined : `seed ${seed}:\n  ${violations.join('\n  ')}`;
    parentPort!.postMessage({ failure, counts: { grants } } satisfies SeedResult);
  }
}
