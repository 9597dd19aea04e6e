import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';

const ROOT = '/sys/fs/cgroup';

type Read = (path: string) => string | undefined;

/**
 * The lowest memory limit of this process's cgroup and its ancestors, or Infinity. Node.js reads only that of the
 * cgroup itself.
 */
export function cgroupLimit(read: Read = (path) => attempt(() => readFileSync(path, 'latin1'))): number {
  const groups = read('/proc/self/cgroup') ?? '';
  const v1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const v2 = /^0::(.*)$/m.exec(groups)?.[1];
  // A container without a cgroup namespace has its own cgroup mounted as the root, and so finds it last.
  const limits =
    v1 === undefined
      ? withAncestors(v2 ?? '/').map((path) => read(join(ROOT, path, 'memory.max')))
      : withAncestors(v1).map(
          (path) =>
            /^hierarchical_memory_limit (\d+)$/m.exec(
              read(join(ROOT, 'memory', path, 'memory.stat')) ?? '',
            )?.[1],
        );
  return Math.min(...limits.map((text) => Number(text) || Infinity));
}

function withAncestors(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...withAncestors(dirname(path))];
}
