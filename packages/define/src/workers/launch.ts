import type { LoadedModules } from '@coterie/contract/host';
import type { EngineSource } from '../definition/version.js';

// The host records the source of each module that it loads, after all loaders have transformed it, and the module to
// which each specifier was resolved. A new thread or process loads the SDK and the engine from that record. A native
// addon is preserved by keeping its file descriptor open.

/** An engine's code, as its node has loaded it. */
export interface LoadedCode {
  readonly source: EngineSource;
  /** Undefined if the host does not keep them. Then they come from their files. */
  readonly modules: LoadedModules | undefined;
  /** The URLs of the first modules of threads and processes. Each exports `main(source)`, and has no other effect. */
  readonly mains: Readonly<Record<'queries' | 'actions' | 'trials', string>>;
}

/** The argument of {@link LAUNCHER}. */
export interface Launch extends Pick<LoadedCode, 'source' | 'modules'> {
  readonly main: string;
}

/**
 * The function with which a thread or process begins. It is text, because an installation may have replaced any file.
 * A thread that reads modules from their files also gets a function that says whether one has changed.
 * The environment data tells `join`, here and in any thread that starts from here, not to run a node.
 */
export const LAUNCHER = `async ({ main, source, modules }) => {
  const { isMainThread, setEnvironmentData } = process.getBuiltinModule('node:worker_threads');
  setEnvironmentData('@coterie/sdk/runs-handlers', true);
  process.argv[1] = process.getBuiltinModule('node:url').fileURLToPath(main);
  const hasChanged = modules && (await (await import(modules.loader)).replay(modules.logs, !isMainThread));
  await (await import(main)).main(source, hasChanged);
}`;

/** Call it when the node starts: it imports the first modules, so that the host keeps those too. */
export function loadedCode(source: EngineSource, modules?: LoadedModules): LoadedCode {
  const mains = {
    queries: new URL('queries/query-main.js', import.meta.url).href,
    actions: new URL('actions/action-main.js', import.meta.url).href,
    trials: new URL('trials/trial-main.js', import.meta.url).href,
  };
  // Not every host sees a computed import. The thread or process that needs a module reports its failure.
  void Promise.allSettled([
    import('./queries/query-main.js'),
    import('./actions/action-main.js'),
    import('./trials/trial-main.js'),
  ]);
  return { source, modules, mains };
}
