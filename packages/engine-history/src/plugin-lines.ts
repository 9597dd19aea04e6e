import type { Database, KeptLines } from '@coterie/sdk';

/** Only a plugin that runs has a place in the order of the start. */
const RUNNING = /^runtime\.plugins\.([^.]+)\.order$/;

/** Returns the names of the plugins that this node runs. */
export function runningPlugins(database: Database): string[] {
  return database.keys('runtime.plugins.').flatMap((key) => RUNNING.exec(key)?.[1] ?? []);
}

/** The plugins that this node runs, as the answer to a query of `PLUGINS_KIND`. */
export function pluginLines(database: Database): KeptLines {
  return {
    read() {
      const lines = runningPlugins(database).map(
        (name) => `${name} ${String(database.get(`runtime.plugins.${name}.package`)?.value)}`,
      );
      return Promise.resolve({ head: '', lines, begin: 0, end: lines.length });
    },
  };
}
