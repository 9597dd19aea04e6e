import { readFileSync } from 'node:fs';
import { attempt } from '../../diagnostics/attempt.js';
import type { ProcessIdentity } from '../../ports/processes.js';
import { procStat } from '../../system/proc-stat.js';

let boot: string | undefined;

/**
 * When a living process was started: the boot, and clock ticks since then. Returns undefined if the process does not
 * exist, or is a zombie.
 */
export function birthOf(pid: number): string | undefined {
  boot ??= attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
  const fields = procStat(pid);
  return boot === undefined || /^[ZXx]/.test(fields[0] ?? 'X') ? undefined : `${boot}:${fields[19]}`;
}

export function isAlive({ pid, birth }: ProcessIdentity): boolean {
  return birthOf(pid) === birth;
}

/** A daemon that has forked twice does not lead its process group. */
export function groupOf(pid: number): number {
  const group = Number(procStat(pid)[2]);
  return group > 1 ? group : pid;
}
