import { readFileSync, readdirSync } from 'node:fs';

/** The policies of sched(7). */
export const Policy = { other: 0, fifo: 1, rr: 2 } as const;

/** The scheduling policy of each thread of a process. That of the main thread comes first. */
export function schedulingPolicies(pid: number): number[] {
  const threads = `/proc/${pid}/task`;
  const others = readdirSync(threads).filter((id) => id !== `${pid}`);
  return [pid, ...others].flatMap((id) => {
    try {
      return Number(readFileSync(`${threads}/${id}/stat`, 'latin1').split(') ')[1]!.split(' ')[38]);
    } catch (error) {
      // A thread may have ended since the listing.
      if (id !== pid && /^(ENOENT|ESRCH)$/.test((error as NodeJS.ErrnoException).code ?? '')) return [];
      throw error;
    }
  });
}
