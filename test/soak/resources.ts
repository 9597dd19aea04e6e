/** Reads from /proc and the file system what a process and its descendants use. */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { childrenOf } from '@coterie/test-support';
import { heapsOf } from './heap-probe.js';
import type { Usage } from './measures.js';

export function processUsage(pid: number, probes: string): Usage {
  const heaps = heapsOf(pid, probes);
  const read = (): Usage => ({
    rss: 1024 * statusField(pid, 'VmRSS'),
    ...(heaps.length > 0 && {
      heap: sum(heaps.map(({ heap }) => heap)),
      external: sum(heaps.map(({ external }) => external)),
    }),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    threads: statusField(pid, 'Threads'),
  });
  return unlessGone(read, {});
}

/** The highest value of each measure. A sum would jump by a whole process with each trial, and hide a leak in that noise. */
export function largestUsage(pids: readonly number[], probes: string): Usage {
  const largest: Record<string, number> = {};
  for (const [measure, value] of pids.flatMap((pid) => Object.entries(processUsage(pid, probes))))
    largest[measure] = Math.max(largest[measure] ?? 0, value);
  return largest;
}

/** @param seen collects the files that the processes use, so that those count which a dead process has left */
export function shmUsage(pids: readonly number[], seen: Set<string>): Usage {
  for (const file of pids.flatMap((pid) => unlessGone(() => shmFilesOf(pid), []))) seen.add(file);
  return { shm: sum([...seen].map(bytesIn)) };
}

export function diskUsage(stateDir: string, runDir: string): Usage {
  const history = bytesIn(join(stateDir, 'history'));
  const archive = bytesIn(join(stateDir, 'archive'));
  return { state: bytesIn(stateDir) - history - archive, history, archive, run: bytesIn(runDir) };
}

/** An entry counts as one block at least, so that empty files and sockets show when they pile up. */
function bytesIn(path: string): number {
  return unlessGone(() => {
    const stats = lstatSync(path);
    const entries = stats.isDirectory() ? readdirSync(path) : [];
    return Math.max(stats.size, 4096) + sum(entries.map((name) => bytesIn(join(path, name))));
  }, 0);
}

export function descendantsOf(pid: number): number[] {
  return childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)]);
}

function shmFilesOf(pid: number): string[] {
  const open = readdirSync(`/proc/${pid}/fd`).map((fd) =>
    unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`), ''),
  );
  return [readFileSync(`/proc/${pid}/maps`, 'utf8'), ...open].join('\n').match(/\/dev\/shm\/\S+/g) ?? [];
}

/** A process that is ending has no memory fields any more. */
function statusField(pid: number, name: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(status)?.[1] ?? 0);
}

/** Processes, descriptors and files may disappear between a listing and the read. */
function unlessGone<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch (error) {
    if (/^(ENOENT|ESRCH)$/.test((error as NodeJS.ErrnoException).code ?? '')) return fallback;
    throw error;
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
