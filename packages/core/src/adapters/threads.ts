import { readdirSync } from 'node:fs';
import { procStat } from '@coterie/contract/host';

/** Returns whether another thread of this process is runnable, and false if the system does not report that. */
export function otherThreadsWork(): boolean {
  const isRunning = (thread: string): boolean => procStat(`self/task/${thread}`)[0] === 'R';
  try {
    return readdirSync('/proc/self/task').some((id) => Number(id) !== process.pid && isRunning(id));
  } catch {
    return false;
  }
}
