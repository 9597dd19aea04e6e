import { readFileSync, readdirSync } from 'node:fs';

/** What each thread of a process waits for, as far as the system tells: `node S futex_wait_queue, V8Worker R`. */
export function threadStates(pid: number): string {
  try {
    return readdirSync(`/proc/${pid}/task`)
      .map((thread) => threadState(`/proc/${pid}/task/${thread}`))
      .join(', ');
  } catch (error) {
    return `unknown (${(error as Error).message})`;
  }
}

/** Whether a child has ended, also if this process has not yet noticed: then it is a zombie without other threads. */
export function hasEnded(pid: number): boolean {
  return /^[^,]* Z( \S+)?$/.test(threadStates(pid));
}

function threadState(folder: string): string {
  const stat = readFileSync(`${folder}/stat`, 'latin1');
  // The name of the thread is in parentheses, and may have some itself.
  const [name, state] = [
    stat.slice(stat.indexOf('(') + 1, stat.lastIndexOf(')')),
    stat.at(stat.lastIndexOf(')') + 2),
  ];
  return `${name} ${state} ${readFileSync(`${folder}/wchan`, 'latin1')}`.trim();
}
