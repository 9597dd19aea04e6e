import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';

/** A function that handles an unhandled rejection or an uncaught exception. */
export type Claimant = (error: unknown) => void;

/**
 * The asynchronous context of a piece of code. The promises, timers and sockets that the code creates inherit this
 * context.
 */
export interface CodeOrigin {
  /** Receives the uncaught errors of this context, which would otherwise be attributed to the engine. */
  readonly claimant?: Claimant;
}

const KEY = Symbol.for('@coterie/sdk/code-origin@1');

/**
 * Holds the origin of the code that is currently running. A host that intercepts uncaught errors sets it whenever it
 * calls an engine. All copies of the SDK share this storage.
 */
export const codeOrigin = ((globalThis as { [KEY]?: AsyncLocalStorage<CodeOrigin> })[KEY] ??=
  new AsyncLocalStorage());

/**
 * Calls `run`, and passes the uncaught errors of the asynchronous work that it starts to `claimant`. Use it only for
 * code that cannot damage replicated state. If the host does not intercept uncaught errors, the function simply calls
 * `run`.
 */
export function claimingStrayErrors<T>(claimant: Claimant, run: () => T): T {
  const origin = codeOrigin.getStore();
  return origin === undefined ? run() : codeOrigin.run({ ...origin, claimant }, run);
}

/**
 * Makes `process.exit` throw when a handler or an action calls it, because that code must not end a process that it
 * shares with other code.
 */
export function refuseExit(isHandler = (): boolean => codeOrigin.getStore()?.claimant !== undefined): void {
  const exit = process.exit.bind(process);
  process.exit = (...args) => {
    if (isHandler()) throw new Error('a handler or an action has called process.exit()');
    return exit(...args);
  };
  syncBuiltinESMExports();
}
