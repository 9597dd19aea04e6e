import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';

const TICK_MS = 10;

/** Returns the CPU time, in milliseconds, that these processes have used in user mode and in the kernel. */
export function processorTime(children: readonly ChildProcess[]): number {
  const ticks = children.flatMap(({ pid }) =>
    readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 13),
  );
  return ticks.reduce((sum, each) => sum + TICK_MS * Number(each), 0);
}
