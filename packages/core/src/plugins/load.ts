import { missingSchemaOf, type SectionSchema } from '@coterie/config';
import { CoterieError, type Clock, type Plugin, type Timers } from '@coterie/contract';
import { engineIdentity } from '@coterie/contract/host';
import type { PluginChoices } from './choices.js';
import { isSupervised } from './code.js';
import { exportOf } from './exported.js';
import { classesOf, parameterProblems } from './parameters.js';
import type { LoadedPlugin, PluginPackage, PluginProblem } from './plugin-package.js';
import { describeThrown } from './thrown.js';
import { problemOf, type Report, warningOf } from './problems.js';
import { chooseProviders } from './providers.js';

/** How long the import of a plugin's module, or the `start` of an engine, may take. */
export const START_TIMEOUT = 10_000;
/** How long an engine, or any other part of a node, may take to stop. */
export const STOP_TIMEOUT = 2000;

const REBUILD =
  'its schema lacks settings of its engines; update the SDK and the CLI in its project, run "coterie generate manifest" there, and install it again';

export interface LoadPorts {
  /** Imports the module with this absolute path. */
  importModule(path: string): Promise<unknown>;
  /** Runs the import of a supervised plugin, so that the errors of what its module starts are its own. */
  readonly importAsPlugin?: ((name: string, load: () => Promise<unknown>) => Promise<unknown>) | undefined;
  readonly timers: Timers;
  readonly clock: Clock;
}

export interface LoadResult {
  /** The plugins in the given order. The list is empty if there are problems. */
  readonly plugins: readonly LoadedPlugin[];
  readonly problems: readonly PluginProblem[];
  /** Problems that do not keep the daemon from starting. */
  readonly warnings: readonly PluginProblem[];
  /** The duration of each import in milliseconds, by package name. */
  readonly importTimes: ReadonlyMap<string, number>;
  /** The schemas that replace outdated ones, by plugin name. The caller has to read the configuration again with them. */
  readonly schemas: ReadonlyMap<string, SectionSchema>;
}

/**
 * Imports plugins that have passed all static checks, one after the other, and compares each with its manifest.
 * @param providers as in `PluginChoices`
 */
export async function loadPlugins(
  packages: readonly PluginPackage[],
  ports: LoadPorts,
  providers: PluginChoices['providers'] = {},
): Promise<LoadResult> {
  const plugins: LoadedPlugin[] = [];
  const problems: PluginProblem[] = [];
  const importTimes = new Map<string, number>();
  const schemas = new Map<string, SectionSchema>();
  for (const found of packages) {
    const { manifest, packageName, version, entry, unusedDependencies } = found;
    const report: Report = (code, message) => problems.push(problemOf(packageName, code, message));
    const started = ports.clock.now();
    try {
      const load = (): Promise<unknown> => ports.importModule(entry);
      const importing =
        ports.importAsPlugin && isSupervised(found) ? ports.importAsPlugin(manifest.name, load) : load();
      const module = await within(START_TIMEOUT, ports.timers, `importing ${entry}`, importing);
      importTimes.set(packageName, ports.clock.now() - started);
      const plugin = checkPlugin(module, found, report);
      if (plugin !== undefined) plugins.push({ manifest, packageName, version, unusedDependencies, plugin });
      const schema = plugin && missingSchemaOf(found, plugin);
      if (schema !== undefined) schemas.set(manifest.name, schema);
    } catch (error) {
      if (error instanceof CoterieError) report(error.code, error.message);
      else report('COTERIE_E_PLUGIN_IMPORT', `importing ${entry} failed: ${describeThrown(error)}`);
    }
  }
  if (problems.length > 0) return { plugins: [], problems, warnings: [], importTimes, schemas };
  const chosen = chooseProviders(plugins, providers);
  const errors = chosen.problems.filter(({ severity }) => severity === 'error');
  const warnings = chosen.problems.filter(({ severity }) => severity === 'warning');
  for (const { manifest, packageName } of plugins)
    if (schemas.has(manifest.name)) warnings.push(warningOf(packageName, 'COTERIE_W_PLUGIN_SCHEMA', REBUILD));
  return {
    plugins: errors.length > 0 ? [] : chosen.plugins,
    problems: errors,
    warnings,
    importTimes,
    schemas,
  };
}

/**
 * Returns the promise. It is rejected with COTERIE_E_PLUGIN_TIMEOUT if it takes longer than `milliseconds`.
 * @param what describes the work, such as `importing /path`
 */
export function within<T>(
  milliseconds: number,
  timers: Timers,
  what: string,
  promise: Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = timers.timer(() => {
      reject(new CoterieError('COTERIE_E_PLUGIN_TIMEOUT', `${what} took longer than ${milliseconds} ms`));
    });
    timer.start(milliseconds);
    promise.then(resolve, reject).finally(() => timer.stop());
  });
}

/** Checks that the module exports a `plugin`, and that this does what the manifest says. */
function checkPlugin(
  module: unknown,
  { manifest, entry }: PluginPackage,
  report: Report,
): Plugin | undefined {
  const plugin = exportOf(module, 'plugin') as Partial<Plugin> | undefined;
  if (plugin?.$type !== '@coterie/plugin') {
    report('COTERIE_E_PLUGIN_EXPORT', `${entry} does not export a "plugin" made by definePlugin`);
    return undefined;
  }
  if (plugin.version !== 1) {
    const version = JSON.stringify(plugin.version);
    report('COTERIE_E_PLUGIN_EXPORT', `its "plugin" has version ${version}; this daemon knows version 1`);
    return undefined;
  }
  const checked = plugin as Plugin;
  const { engines, transports, frontEnds, provides } = checked;
  const services = engines.flatMap((type) => {
    const identity = engineIdentity(type);
    if (identity !== undefined) return `${identity.name}=${identity.service}`;
    report('COTERIE_E_PLUGIN_MISMATCH', `its engine ${type.name} has no @ServiceEngine decorator`);
    return [];
  });
  const named = manifest.services.map(({ name, number }) => `${name}=${number}`);
  const compare = (what: string, built: readonly string[], declared: readonly string[]): void => {
    const [have, say] = [built, declared].map((names) => names.toSorted().join(', ') || '(none)');
    if (have !== say)
      report('COTERIE_E_PLUGIN_MISMATCH', `its manifest names the ${what} ${say}, but its code has ${have}`);
  };
  compare('services', services, named);
  compare('transports', Object.keys(transports), manifest.transports);
  if (manifest.kind === 'ipc' && frontEnds.length === 0) {
    report('COTERIE_E_PLUGIN_MISMATCH', 'its kind is "ipc", but its plugin has no frontEnds');
  }
  if (manifest.kind === 'service' && provides.length === 0)
    report('COTERIE_E_PLUGIN_MISMATCH', 'its kind is "service", but its plugin provides nothing');
  for (const type of classesOf(checked)) {
    for (const { code, message } of parameterProblems(type, type.name)) report(code, message);
  }
  return checked;
}
