import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Moves this process to the root cgroup, which has the kernel's real-time budget. With cgroup v1, that concerns only the
 * CPU controller.
 * @throws Error if the system does not allow it
 */
export function moveToRootCgroup(mount = '/sys/fs/cgroup'): void {
  const unified = join(mount, 'cgroup.procs');
  const file = existsSync(unified) ? unified : join(mount, 'cpu/cgroup.procs');
  writeFileSync(file, `${process.pid}`, { flag: 'r+' });
}
