/**
 * Measures the heap from inside. The engine's module starts it, so it runs in each thread and child process that runs the engine.
 */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapCodeStatistics, setFlagsFromString, writeHeapSnapshot } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { threadId } from 'node:worker_threads';

export interface Heap {
  /** Without compiled code, which the JIT compiler keeps adding as rare paths become hot. */
  readonly heap: number;
  /** Buffers, and the shared memory that the thread has allocated. */
  readonly external: number;
}

interface Report extends Heap {
  /** The thread's folder in /proc, which disappears with it. */
  readonly task: string;
  /** Tells the thread from a later one with its id: ids wrap around within a run. */
  readonly started: number;
}

export function startHeapProbe(folder: string, periodMs: number): void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const task = `/proc/${process.pid}/task/${parseInt(readFileSync('/proc/thread-self/stat', 'utf8'))}`;
  const file = join(folder, `${process.pid}-${threadId}`);
  const report = (): void => {
    collect();
    const { heapUsed, external, arrayBuffers } = process.memoryUsage();
    const code = getHeapCodeStatistics();
    const heap = heapUsed - code.code_and_metadata_size - code.bytecode_and_metadata_size;
    // Only `arrayBuffers` has the SharedArrayBuffers, and only `external` has the strings outside the heap.
    const values: Report = { task, started: startOf(task), heap, external: Math.max(external, arrayBuffers) };
    writeFileSync(`${file}.new`, JSON.stringify(values));
    renameSync(`${file}.new`, `${file}.json`);
    if (!existsSync(`${file}.snapshot`)) return;
    rmSync(`${file}.snapshot`);
    writeHeapSnapshot(`${file}-${Math.round(process.uptime())}.heapsnapshot`);
  };
  setInterval(report, periodMs).unref();
}

/** The last reports of the threads of a process that still run. */
export function heapsOf(pid: number, folder: string): Heap[] {
  return readdirSync(folder)
    .filter((name) => name.startsWith(`${pid}-`) && name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as Report)
    .filter(({ task, started }) => startOf(task) === started);
}

/** The start time of a thread in clock ticks, field 22 of proc_pid_stat(5). NaN if it has ended. */
export function startOf(task: string): number {
  try {
    return Number(readFileSync(`${task}/stat`, 'utf8').split(') ').at(-1)!.split(' ')[19]);
  } catch {
    return NaN;
  }
}
