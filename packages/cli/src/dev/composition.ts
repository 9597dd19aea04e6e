import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExportedEngine } from './engine-probe-main.js';
import { composeDaemon, isPlugin, packageJsonIn } from './plugin-daemon.js';
import { hasOwnEngines, projectEngines, writePlugin } from './project-engines.js';
import type { Spares } from './spares.js';

/** How the code of a project gets into the daemons of a development cluster. */
export interface Composition {
  /** The project of the daemons. Undefined if the folder is a daemon itself. */
  readonly daemon: string | undefined;
  /** The names of the plugins under development. */
  readonly names: readonly string[];
  /** Reads a new build, while the nodes still run the last one. @throws Error with what its author has to mend */
  inspect?(signal: AbortSignal, spares: Spares): Promise<void>;
  /** Writes the project of the daemons, while none runs. */
  compose(): void;
}

/**
 * @param work the folder for what is generated @param watch the project will be built, and so its own engines can run
 */
export function compositionOf(folder: string, work: string, watch: boolean): Composition {
  const daemon = join(work, 'daemon');
  if (isPlugin(folder))
    return {
      daemon,
      names: [packageJsonIn(folder).coterie?.name ?? ''],
      compose: () => composeDaemon(folder, daemon),
    };
  if (!watch || !hasOwnEngines(folder)) return { daemon: undefined, names: [], compose: () => undefined };
  let engines: readonly ExportedEngine[] = [];
  return {
    daemon,
    get names() {
      return engines.map(({ manifest }) => manifest.name);
    },
    async inspect(signal, spares) {
      engines = await projectEngines(folder, signal, spares);
    },
    compose() {
      rmSync(join(work, 'engines'), { recursive: true, force: true });
      const plugins = new Map<string, string>();
      for (const engine of engines) {
        const plugin = join(work, 'engines', engine.manifest.name);
        writePlugin(engine, plugin);
        plugins.set(`@project/${engine.manifest.name}`, plugin);
      }
      composeDaemon(folder, daemon, plugins);
    },
  };
}
