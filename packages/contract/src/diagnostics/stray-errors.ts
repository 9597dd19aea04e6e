import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';

/** Takes an unhandled rejection or an uncaught exception. */
export type Claimant = (error: unknown) => void;

/** What the promises, timers and sockets that some code starts inherit from it. */
export interface CodeOrigin {
  /** Gets their errors in place of their engine. */
  readonly claimant?: Claimant;
}

const KEY = Symbol.for('@coterie/sdk/code-origin@1');

/** Set by whoever intercepts such errors, at each call of an engine. All copies of the SDK share it. */
export const codeOrigin = ((globalThis as { [KEY]?: AsyncLocalStorage<CodeOrigin> })[KEY] ??=
  new AsyncLocalStorage());

/**
 * Runs code that cannot have harmed replicated state, and claims its uncaught errors. Where nobody intercepts errors,
 * it just runs.
 */
export function claimingStrayErrors<T>(claimant: Claimant, run: () => T): T {
  const origin = codeOrigin.getStore();
  return origin === undefined ? run() : codeOrigin.run({ ...origin, claimant }, run);
}

/** Makes `process.exit` throw for a handler or an action, which must not end the process of others. */
export function refuseExit(isHandler = (): boolean => codeOrigin.getStore()?.claimant !== undefined): void {
  const exit = process.exit.bind(process);
  process.exit = (...args) => {
    if (isHandler()) throw new Error('a handler or an action has called process.exit()');
    return exit(...args);
  };
  syncBuiltinESMExports();
}
