import { token } from './token.js';

/**
 * Offered by a host that may import its engines' modules again: a daemon, or the thread of a member. In the
 * thread of a program, such a module may be the program itself.
 */
export const ImportableEngines = token<true>('ImportableEngines');

/** The modules that the host has loaded, for threads and processes that must run the same code after an installation. */
export interface LoadedModules {
  /**
   * The `data:` URL of a module. After its `await replay(logs)`, a fresh thread or process loads these modules.
   * `replay(logs, true)` may leave unchanged files to Node.js. It then returns a function to call after the last import,
   * which says whether a file has changed meanwhile.
   */
  readonly loader: string;
  /** They grow with each module. A process takes a copy of each, as a `Uint8Array`. */
  readonly logs: readonly SharedArrayBuffer[];
}
export const LoadedModules = token<LoadedModules | undefined>('LoadedModules');
