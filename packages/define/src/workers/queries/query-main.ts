/** A query thread: it imports the code of engines, and runs their queries on snapshots in shared memory. */
import { readlinkSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { attempt } from '@coterie/contract';
import { refuseExit } from '@coterie/contract/host';
import { describe, type HandlerEnvironment } from '../../handlers/invocation.js';
import { importVersion } from '../../definition/source.js';
import { Arena } from '../../storage/memory/arena.js';
import { SLICE_MS } from '../../handlers/query-job.js';
import { QueryRunner } from '../../handlers/query-runner.js';
import { remoteEnvironment } from '../../handlers/remote-environment.js';
import { EngineTracker } from './engine-tracker.js';
import { GarbageCollector } from './garbage-collector.js';
import {
  FINISHED,
  RUNNING,
  THREAD_ID,
  type ImportRequest,
  type ImportResult,
  type Order,
  type Results,
  type ThreadData,
  type ThreadNote,
} from './protocol.js';

const HEARTBEAT_MS = 10;

const engines = new Map<number, { readonly runner: QueryRunner; arena: Arena }>();
const tell = (note: ThreadNote): void => parentPort!.postMessage(note);
const environmentOf = (engine: number): HandlerEnvironment =>
  remoteEnvironment((report) => tell({ kind: 'report', engine, report }));

function serve({ engine, root, now, unsafeKeys, lines, modes, section, memory }: Order): Results {
  const { progress, durations } = workerData as ThreadData;
  const own = engines.get(engine)!;
  if (memory?.first === 0) {
    own.arena.abandon();
    own.arena = new Arena();
  }
  const { runner, arena } = own;
  for (const chunk of memory?.chunks ?? []) arena.add(chunk);
  runner.open({ arena, root, now, unsafeKeys, section });
  const results: Results = [];
  let ended = performance.now();
  const until = ended + SLICE_MS;
  let guardMs = 0;
  for (let at = 0; at < lines.length; at++) {
    const mode = modes?.[at] ?? 'plain';
    const work = runner.workFor(lines[at]!, mode);
    // A run that has used up the slice must still serve the other users, or slow queries would never be shared.
    // Their guards get a slice of their own.
    if ((work === 'handler' && ended >= until) || guardMs >= SLICE_MS) break;
    Atomics.store(progress, RUNNING, at + 1);
    const evaluation = runner.evaluate(lines[at]!, mode);
    const began = ended;
    ended = performance.now();
    durations[at] = ended - began;
    if (work === 'guard') guardMs += ended - began;
    const { outcome, intervals } = evaluation;
    results.push(outcome?.kind === 'answered' && intervals === undefined ? outcome.answer : evaluation);
  }
  return results;
}

async function load({ engine, source }: ImportRequest, hasChanged: () => boolean): Promise<ImportResult> {
  if (engines.size > 0 && hasChanged()) return { kind: 'outdated' };
  // While the import waits, the last callback of another engine must not seem to be still running.
  const heartbeat = setInterval(() => undefined, HEARTBEAT_MS).unref();
  // An import that can never end leaves the event loop empty, and so fails at once.
  parentPort!.unref();
  let result: ImportResult = { kind: 'imported' };
  try {
    const version = await importVersion(source);
    if (version === undefined) throw new Error('its module does not define it once');
    engines.set(engine, { runner: new QueryRunner(version, environmentOf(engine)), arena: new Arena() });
  } catch (error) {
    result = { kind: 'unusable', reason: describe(error).message };
  }
  parentPort!.ref();
  clearInterval(heartbeat);
  return hasChanged() ? { kind: 'outdated' } : result;
}

export function main(_source: undefined, hasChanged = (): boolean => false): void {
  const { progress, nice, processBytes } = workerData as ThreadData;
  const tracker = new EngineTracker(progress);
  const collector = new GarbageCollector(processBytes);
  progress[THREAD_ID] = Number(attempt(() => readlinkSync('/proc/thread-self').split('/').at(-1)) ?? 0);
  refuseExit(() => true);
  const threw = (engine: number, error: unknown): void =>
    environmentOf(engine).threw('a promise or callback that a handler has left behind', error, false);
  process.on('uncaughtException', (error) => threw(tracker.current, error));
  process.on('unhandledRejection', (error, promise) => threw(tracker.creatorOf(promise), error));

  const imported = (result: ImportResult): void => {
    // Only Linux has a priority for each thread. The first import does not yield, because a query waits for it.
    if (process.platform === 'linux') attempt(() => getPriority() < nice && setPriority(nice));
    Atomics.store(progress, RUNNING, FINISHED);
    tell(result);
  };
  parentPort!.on('message', (request: Order | ImportRequest) => {
    if ('source' in request) {
      tracker.add(request.engine);
      void load(request, hasChanged).then(imported);
    } else {
      tracker.enter(request.engine);
      const began = performance.now();
      const results = serve(request);
      // A collection must count towards no time limit, neither of this batch nor of the next.
      Atomics.store(progress, RUNNING, FINISHED);
      if (performance.now() - began >= SLICE_MS) collector.collectIfNeeded();
      tell(results);
    }
  });
}
