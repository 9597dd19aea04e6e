/* What Linux says about a thread of this process. Elsewhere all figures are 0. */
import { readFileSync } from 'node:fs';
import { attempt } from '@coterie/contract';
import { procStat } from '@coterie/contract/host';

/** How long a thread has run, and how long it has waited for a core. */
export type Usage = readonly [cpuMs: number, starvedMs: number];

export function usageOf(thread: number): Usage {
  const [cpu = 0, starved = 0] = read(`task/${thread}/schedstat`).split(' ').map(Number);
  return [cpu / 1e6, starved / 1e6];
}

export function stateOf(thread: number): { readonly isRunnable: boolean; readonly pageFaults: number } {
  const fields = procStat(`self/task/${thread}`);
  return { isRunnable: fields[0] === 'R', pageFaults: Number(fields[7] ?? 0) };
}

/** @returns `bytes` has the memory that no file backs, so that the kernel cannot drop it */
export function processMemory(): { readonly bytes: number; readonly pageFaults: number } {
  const kibibytes = Number(/^RssAnon:\s*(\d+)/m.exec(read('status'))?.[1] ?? 0);
  return { bytes: 1024 * kibibytes, pageFaults: Number(procStat('self')[7] ?? 0) };
}

function read(path: string): string {
  return attempt(() => readFileSync(`/proc/self/${path}`, 'latin1')) ?? '';
}
