import { setFlagsFromString } from 'node:v8';

/** From now on, V8 gives other threads no more functions to optimise. What they have begun, they finish. */
export function stopOptimizing(): void {
  for (const flag of ['--no-opt', '--no-maglev']) setFlagsFromString(flag);
}
