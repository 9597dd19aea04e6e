import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { procStat } from '@coterie/contract/host';

const NORMAL = 0;
/** Linux shares the processors among sessions first, and then among the processes of each. */
const SESSION = '/proc/self/autogroup';

/** The nice value that this process has given itself. */
let taken: number | undefined;

/**
 * Gives this process a nice value, unless it was started with another one than most programs. Threads that it has later
 * get it, too.
 * @throws Error if the system does not allow it
 */
export function takePriority(nice: number): void {
  if (nice === NORMAL || getPriority() !== NORMAL) return;
  for (const thread of readdirSync('/proc/self/task')) setPriority(Number(thread), nice);
  taken = nice;
  if (leadsSession() && existsSync(SESSION)) writeFileSync(SESSION, `${nice}`);
}

/**
 * Calls a function that starts a program. The program gets the priority that this process was started with, if the
 * system allows it.
 */
export function atFirstPriority<T>(start: () => T): T {
  if (taken === undefined) return start();
  try {
    setPriority(NORMAL);
  } catch {
    return start();
  }
  try {
    return start();
  } finally {
    setPriority(taken);
  }
}

/** Otherwise the session also has programs of others, such as the shell from which this process was started. */
function leadsSession(): boolean {
  const [, , , session] = procStat('self');
  return Number(session) === process.pid;
}
