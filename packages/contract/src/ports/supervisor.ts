/**
 * A handler may be asynchronous, although its type says otherwise. The routers do not wait for its promise, but a
 * rejection counts as a failure.
 */
export type Handler = (value?: unknown, about?: unknown, stable?: boolean) => unknown;

/** The code of the error that ends a handler which has exceeded its timeout. */
export const LOOP = 'COTERIE_E_ENGINE_LOOP';
/** The code of the error that replication throws when it finds one of its invariants violated. */
export const INVARIANT = 'COTERIE_E_STATE_INVARIANT';

/** An engine, as its supervisor sees it. */
export interface Supervised {
  readonly name: string;
  /** Milliseconds of CPU time that one call of its code may take. */
  readonly handlerTimeout: number;
  /** Code that the executive has not called has thrown, or a promise of the engine was rejected. */
  failed(where: string, error: unknown): void;
  /** Its code was terminated together with its callers, so the node cannot continue. */
  terminated(error: Error): void;
}

/** Wraps a function of an engine. `replicated`: all members run it with the same input. */
export type Enclose = (where: string, handler: Handler, replicated: boolean) => Handler;

/** Finds the bugs of third-party engines that `catch` does not. A daemon has one, and so has the simulator. */
export interface Supervisor {
  supervise(engine: Supervised): Enclose;
  /** Returns why this process no longer runs the engine, or undefined if it does. */
  banned?(name: string): string | undefined;
}
