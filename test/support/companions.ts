import { readdirSync, readFileSync } from 'node:fs';

/** The running children of a process. @param name a pattern for their names */
export function childrenOf(pid: number, name = '.*'): number[] {
  const running = new RegExp(`^\\d+ \\(${name}\\) [^Z] ${pid} `);
  return readdirSync('/proc')
    .map(Number)
    .filter((other) => other > 0 && running.test(statOf(other)));
}

/** The processes that would say goodbye for this one. */
export function companionsOf(pid: number): number[] {
  return childrenOf(pid, 'coterie-goodbye');
}

/** Kills a daemon or a member as the death of its machine would: the others get no goodbye, and wait for their timeouts. */
export function killSilently(pid: number): void {
  // Otherwise it could start another companion.
  kill(pid, 'SIGSTOP');
  for (const companion of companionsOf(pid)) kill(companion, 'SIGKILL');
  kill(pid, 'SIGKILL');
}

/** Sends a signal to a process that may have ended. */
export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

function statOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    // The process has ended.
    return '';
  }
}
