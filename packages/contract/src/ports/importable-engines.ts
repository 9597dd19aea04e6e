import { token } from './token.js';

/**
 * A token whose presence shows that the modules of the host's engines may be imported again. A daemon provides it, and
 * so does a member that runs in its own thread. A member that runs in the program's thread does not, because such a
 * module may be the program itself.
 */
export const ImportableEngines = token<true>('ImportableEngines');

/**
 * A record of the modules that the host has loaded. It lets new threads and processes run the same code as the host,
 * even after an installation has replaced the files.
 */
export interface LoadedModules {
  /**
   * The `data:` URL of a module that exports `replay`. After a new thread or process has called `await replay(logs)`,
   * its imports load the recorded modules.
   *
   * `replay(logs, true)` may let Node.js load unchanged files itself. In that case, it returns a function that you must
   * call after the last import, and that reports whether a file has changed in the meantime.
   */
  readonly loader: string;
  /**
   * The buffers in which the modules are recorded. The record grows with each loaded module. Pass another process a
   * copy of each buffer, as a `Uint8Array`.
   */
  readonly logs: readonly SharedArrayBuffer[];
}
export const LoadedModules = token<LoadedModules | undefined>('LoadedModules');
