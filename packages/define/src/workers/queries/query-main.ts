/** A query thread: it imports an engine's code, and runs queries on snapshots in shared memory. */
import { readlinkSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { attempt } from '@coterie/contract';
import { refuseExit } from '@coterie/contract/host';
import { describe } from '../../handlers/invocation.js';
import { importVersion } from '../../definition/source.js';
import type { EngineSource } from '../../definition/version.js';
import { Arena } from '../../storage/memory/arena.js';
import { SLICE_MS, type Evaluation } from '../../handlers/query-job.js';
import { QueryRunner } from '../../handlers/query-runner.js';
import { remoteEnvironment } from '../../handlers/remote-environment.js';
import { FINISHED, RUNNING, THREAD_ID, type Order, type ThreadData, type ThreadNote } from './protocol.js';

const tell = (note: ThreadNote): void => parentPort!.postMessage(note);
let arena = new Arena();

function serve(runner: QueryRunner, { root, now, unsafeKeys, lines, modes, section, memory }: Order): void {
  const { progress } = workerData as ThreadData;
  if (memory?.first === 0) {
    arena.abandon();
    arena = new Arena();
  }
  for (const chunk of memory?.chunks ?? []) arena.add(chunk);
  runner.open({ arena, root, now, unsafeKeys, section });
  const results: (string | Evaluation)[] = [];
  const until = performance.now() + SLICE_MS;
  do {
    const at = results.length;
    Atomics.store(progress, RUNNING, at + 1);
    const evaluation = runner.evaluate(lines[at]!, modes?.[at] ?? 'plain');
    const { outcome, intervals } = evaluation;
    results.push(outcome?.kind === 'answered' && intervals === undefined ? outcome.answer : evaluation);
  } while (results.length < lines.length && performance.now() < until);
  Atomics.store(progress, RUNNING, FINISHED);
  tell(results);
}

export async function main(source: EngineSource): Promise<void> {
  const { progress, nice } = workerData as ThreadData;
  const environment = remoteEnvironment(tell);
  // Only Linux has a priority for each thread.
  if (process.platform === 'linux') {
    attempt(() => getPriority() < nice && setPriority(nice));
    progress[THREAD_ID] = Number(attempt(() => readlinkSync('/proc/thread-self').split('/').at(-1)) ?? 0);
  }
  refuseExit(() => true);
  for (const event of ['uncaughtException', 'unhandledRejection'])
    process.on(event, (error: unknown) =>
      environment.threw('a promise or callback that a handler has left behind', error, false),
    );

  try {
    const version = await importVersion(source);
    if (version === undefined) throw new Error('its module does not define it once');
    const runner = new QueryRunner(version, environment);
    parentPort!.on('message', (order: Order) => serve(runner, order));
    tell({ kind: 'ready' });
  } catch (error) {
    tell({ kind: 'unusable', reason: describe(error).message });
  }
}
