import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { untilNone } from '@coterie/test-support';
import { PATIENCE } from './ring.js';

/** The resources of the machine that a daemon uses. */
export interface Resources {
  /** Bytes of the JavaScript heap and of buffers outside of it, after a garbage collection. */
  readonly heap: number;
  /** KiB of resident memory, and KiB that a device can read or write. */
  readonly resident: number;
  readonly pinned: number;
  readonly files: number;
  readonly queuePairs: number;
  readonly memoryRegions: number;
  readonly completionQueues: number;
  readonly connections: number;
}

export type Resource = keyof Resources;

/** @param heaps the folder in which heap-on-signal.ts, which the daemon has loaded, writes the size of its heap */
export async function resources(pid: number, heaps: string): Promise<Resources> {
  const file = join(heaps, `${pid}`);
  rmSync(file, { force: true });
  process.kill(pid, 'SIGURG');
  let heap = NaN;
  await untilNone(
    () => {
      try {
        heap = Number(readFileSync(file, 'utf8'));
        return undefined;
      } catch {
        return 'it does not tell';
      }
    },
    `the heap of ${pid}`,
    PATIENCE,
  );
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const kib = (name: string) => Number(new RegExp(`^${name}:\\s*(\\d+) kB`, 'm').exec(status)?.[1] ?? NaN);
  return {
    heap,
    resident: kib('VmRSS'),
    pinned: kib('VmPin'),
    files: readdirSync(`/proc/${pid}/fd`).length,
    queuePairs: registered('qp', pid),
    memoryRegions: registered('mr', pid),
    completionQueues: registered('cq', pid),
    connections: registered('cm_id', pid),
  };
}

/** Counts the objects of a kind that the kernel has registered for a process with its RDMA devices. */
function registered(kind: string, pid: number): number {
  const output = execFileSync('rdma', ['-j', 'resource', 'show', kind, 'pid', `${pid}`], {
    encoding: 'utf8',
  });
  return (JSON.parse(output) as { pid?: number }[]).filter((each) => each.pid === pid).length;
}
