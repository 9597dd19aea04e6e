/**
 * A handler may be asynchronous, although its type says otherwise. The routers do not wait for its promise, but a
 * rejection counts as a failure.
 */
export type Handler = (value?: unknown, about?: unknown, stable?: boolean) => unknown;

/** The code of the error that ends a handler which has exceeded its timeout. */
export const LOOP = 'COTERIE_E_ENGINE_LOOP';
/** The code of the error that replication throws when it finds one of its invariants violated. */
export const INVARIANT = 'COTERIE_E_STATE_INVARIANT';

/** Where the code of a plugin is. */
export interface PluginCode {
  readonly manifest: { readonly name: string };
  /** The folder of its package, or else the path of its module. */
  readonly directory?: string;
  readonly file?: string | undefined;
  /** Returns the folders of the packages that it depends on. */
  libraries?(): readonly string[];
}

/** A plugin, or a part of one such as an engine, as its supervisor sees it. */
export interface Supervised {
  readonly name: string;
  /** For a part, the name of its plugin. */
  readonly plugin?: string;
  /** Milliseconds of CPU time that one call of its code may take. */
  readonly handlerTimeout: number;
  /** If true, the callbacks of different calls do not count as one endless loop, even if they run without a pause. */
  readonly hasConcurrentCalls?: boolean;
  /**
   * Code that the executive has not called has thrown, or a promise was rejected.
   * @param isProven whether the stack has a frame of the plugin. If not, only the async context points to it.
   */
  failed(where: string, error: unknown, isProven: boolean): void;
  /** Its code was terminated together with its callers, so the node cannot continue. */
  terminated(error: Error): void;
}

/** Wraps a function of an engine. `replicated`: all members run it with the same input. */
export type Enclose = (where: string, handler: Handler, replicated: boolean) => Handler;

/** Finds the bugs of third-party plugins that `catch` does not. A daemon has one, and so has the simulator. */
export interface Supervisor {
  supervise(engine: Supervised): Enclose;
  /** Returns the plugin that has raised an error in a call of `caller`, unless that is the caller's own. */
  raiserOf?(error: unknown, caller: Supervised): Supervised | undefined;
  /** Returns why this process no longer runs the engine, or undefined if it does. */
  banned?(name: string): string | undefined;
}
