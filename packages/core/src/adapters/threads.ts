import { readFileSync, readdirSync } from 'node:fs';

/** Does another thread of this process have work to do? False if the system does not tell. */
export function otherThreadsWork(): boolean {
  try {
    return readdirSync('/proc/self/task').some((id) => Number(id) !== process.pid && isRunning(id));
  } catch {
    return false;
  }
}

function isRunning(thread: string): boolean {
  const stat = readFileSync(`/proc/self/task/${thread}/stat`, 'latin1');
  // The name of the thread is in parentheses, and may have some itself.
  return stat.slice(stat.lastIndexOf(')') + 2).startsWith('R');
}
