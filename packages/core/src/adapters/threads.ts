import { readFileSync, readdirSync } from 'node:fs';

/** Returns whether another thread of this process is runnable, and false if the system does not report that. */
export function otherThreadsWork(): boolean {
  try {
    return readdirSync('/proc/self/task').some((id) => Number(id) !== process.pid && isRunning(id));
  } catch {
    return false;
  }
}

function isRunning(thread: string): boolean {
  const stat = readFileSync(`/proc/self/task/${thread}/stat`, 'latin1');
  // The thread's name is in parentheses, and may itself contain parentheses.
  return stat.slice(stat.lastIndexOf(')') + 2).startsWith('R');
}
