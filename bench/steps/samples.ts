import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

export const SAMPLES_PER_SECOND = 2500;

export interface Sample {
  readonly pid: number;
  readonly thread: string;
  /** The innermost frame comes first. */
  readonly frames: readonly string[];
}

export const symbolFile = (pid: number): string => `/tmp/perf-${pid}.map`;

/** Reads a recording of `perf record -g`. */
export function readSamples(file: string, pids: readonly number[]): Sample[] {
  for (const pid of pids) dropStaleSymbols(symbolFile(pid));
  const script = execFileSync('perf', ['script', '-i', file, '-F', 'comm,pid,ip,sym'], {
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  return script.split('\n\n').flatMap((block) => {
    const [head = '', ...frames] = block.trim().split('\n');
    const [, thread, pid] = /^(.*?)\s+(\d+)\s*$/.exec(head) ?? [];
    return thread !== undefined && pids.includes(Number(pid)) ? [{ pid: Number(pid), thread, frames }] : [];
  });
}

/** V8 reuses the addresses of code that it has freed, and perf would take the older symbol. */
function dropStaleSymbols(file: string): void {
  const kept: { start: number; end: number; line: string }[] = [];
  for (const line of readFileSync(file, 'utf8').split('\n').slice(0, -1).reverse()) {
    const [start = 0, size = 0] = line.split(' ', 2).map((hex) => parseInt(hex, 16));
    const end = start + size;
    if (!kept.some((newer) => newer.start < end && start < newer.end)) kept.push({ start, end, line });
  }
  writeFileSync(file, kept.map(({ line }) => `${line}\n`).join(''));
}
