import { setFlagsFromString } from 'node:v8';

/**
 * Lets V8 optimise a function after hundreds of calls instead of thousands. Otherwise the way of a message stays in baseline code for
 * minutes to hours at light load.
 */
export function optimizeEarly(): void {
  // Only the V8 of Node.js 20 has these flags. Others would complain on standard error.
  if (!process.versions.v8.startsWith('11.3.')) return;
  for (const flag of ['--interrupt-budget=10000', '--ticks-before-optimization=0']) setFlagsFromString(flag);
}
