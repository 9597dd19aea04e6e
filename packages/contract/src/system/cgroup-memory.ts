import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';

const ROOT = '/sys/fs/cgroup';
/**
 * The fields of `memory.stat` that the kernel reclaims before it kills a process, including those of descendants.
 * Shared memory and files in a tmpfs are not among them.
 */
const RECLAIMABLE = {
  v1: ['total_active_file', 'total_inactive_file'],
  v2: ['active_file', 'inactive_file', 'slab_reclaimable'],
};

type Read = (path: string) => string | undefined;

/** The memory of one cgroup, in bytes. */
interface Cgroup {
  readonly limit: number;
  /** Above this usage, the kernel throttles the processes. */
  readonly high: number;
  /** The usage without reclaimable caches. */
  readonly used: number;
}

const readFile: Read = (path) => attempt(() => readFileSync(path, 'latin1'));

/**
 * The lowest memory limit of this process's cgroup and its ancestors, or Infinity. Node.js reads only that of the
 * cgroup itself.
 */
export function cgroupLimit(read: Read = readFile): number {
  return Math.min(...cgroups(read).map(({ limit }) => limit));
}

/** The bytes that this process's cgroup and all its ancestors can still allocate, or Infinity. */
export function cgroupHeadroom(read: Read = readFile): number {
  return Math.max(0, Math.min(...cgroups(read).map(({ limit, high, used }) => Math.min(limit, high) - used)));
}

function cgroups(read: Read): Cgroup[] {
  const groups = read('/proc/self/cgroup') ?? '';
  const v1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const v2 = /^0::(.*)$/m.exec(groups)?.[1];
  // A container without a cgroup namespace has its own cgroup mounted as the root, and so finds it last.
  return withAncestors(v1 ?? v2 ?? '/').map((path) => {
    const folder = join(ROOT, v1 === undefined ? '' : 'memory', path);
    const stat = read(join(folder, 'memory.stat')) ?? '';
    const field = (name: string): number => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(stat)?.[1]) || 0;
    const file = (name: string): number => Number(read(join(folder, name))) || 0;
    const sum = (names: readonly string[]): number => names.reduce((bytes, name) => bytes + field(name), 0);
    if (v1 === undefined)
      return {
        limit: file('memory.max') || Infinity,
        high: file('memory.high') || Infinity,
        used: file('memory.current') - sum(RECLAIMABLE.v2),
      };
    return {
      limit: field('hierarchical_memory_limit') || Infinity,
      high: Infinity,
      used: file('memory.usage_in_bytes') - sum(RECLAIMABLE.v1),
    };
  });
}

function withAncestors(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...withAncestors(dirname(path))];
}
