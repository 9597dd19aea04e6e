import { procStat } from '@coterie/contract/host';

/** Returns whether a process runs, even if it belongs to another user or the system has no /proc. */
export function processRuns(pid: number): boolean {
  // A killed process accepts signals until its parent collects its exit status, which a container's init may never do.
  if (procStat(pid)[0] === 'Z') return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
