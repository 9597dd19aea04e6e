/** Decides when V8's optimising compiler works. This module imports nothing of ours, because it runs before the daemon is loaded. */
import { setFlagsFromString } from 'node:v8';
import type { NodeEvent } from '@coterie/sdk';

/** Milliseconds. A synchronisation that takes longer moves much data, and gains from optimised code. */
const LONGEST_PAUSE = 2000;

const isNode20 = process.versions.v8.startsWith('11.3.');
const flags = `${process.execArgv.join(' ')} ${process.env['NODE_OPTIONS'] ?? ''}`;
/** True: the compiler stays off. */
let stopped = /--(jitless|lite.mode|no.?(opt|turbofan))\b/.test(flags);
let pause: NodeJS.Timeout | undefined;

/** Whether V8 may optimise further functions. Those that are optimised stay so. */
export function letOptimize(may: boolean): void {
  clearTimeout(pause);
  // In later versions, what Maglev compiles during a pause would never reach the top tier.
  if (isNode20 && !stopped) setFlagsFromString(may ? '--opt' : '--no-opt');
}

/**
 * Pauses the compiler during a membership change. Clients wait for that code, which runs too briefly to gain anything, while compiling
 * it takes as much CPU time as running it.
 */
export function optimizeOnStableRings({ kind }: NodeEvent): void {
  if (kind === 'synchronised') letOptimize(true);
  else if (kind === 'state') {
    letOptimize(false);
    pause = setTimeout(letOptimize, LONGEST_PAUSE, true).unref();
  }
}

/** From now on, V8 gives other threads no more functions to optimise. What they have begun, they finish. */
export function stopOptimizing(): void {
  stopped = true;
  for (const flag of ['--no-opt', '--no-maglev']) setFlagsFromString(flag);
}

/**
 * Lets V8 optimise a function after hundreds of calls instead of thousands. Otherwise the way of a message stays in baseline code for
 * minutes to hours at light load.
 */
export function optimizeEarly(): void {
  // Only the V8 of Node.js 20 has these flags. Others would complain on standard error.
  if (!isNode20) return;
  for (const flag of ['--interrupt-budget=10000', '--ticks-before-optimization=0']) setFlagsFromString(flag);
}
