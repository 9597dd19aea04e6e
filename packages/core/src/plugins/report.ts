import { type DatabaseValue, value } from '@coterie/contract';
import { describeError } from '@coterie/contract/host';
import type { Manifest } from '@coterie/contract/manifest';
import type { PluginPlan } from './plan.js';
import type { LoadedPlugin, PluginPackage, PluginProblem } from './plugin-package.js';
import { tokensOf } from './providers.js';

/** A problem with what to do about it. */
export interface ReportedProblem extends PluginProblem {
  readonly remedy: string;
}

type Declared = Pick<Manifest, 'name' | 'kind' | 'services' | 'transports' | 'provides' | 'requires'>;

export interface ReportedPlugin
  extends Declared, Pick<PluginPackage, 'packageName' | 'version' | 'directory'> {
  /** Whether corosync.conf has a section with the plugin's name. */
  readonly configured: boolean;
  /** The plugin's position in the start order, from 1. Undefined if it does not start. */
  readonly order: number | undefined;
  /** The duration of its import in milliseconds. Undefined if it was not imported. */
  readonly importTime: number | undefined;
  /**
   * The names of the tokens that it provides for all plugins, and of those that it injects from others. Empty before
   * its import.
   */
  readonly tokens: { readonly services: readonly string[]; readonly injects: readonly string[] };
  readonly problems: readonly ReportedProblem[];
}

/** The data of `coterie plugins`: the plugins, the order of their start, and the reasons why some were refused. */
export interface PluginReport {
  readonly plugins: readonly ReportedPlugin[];
  /** Problems of packages whose manifest could not be read, and of the project. */
  readonly problems: readonly ReportedProblem[];
}

/**
 * @param later problems found when the plugins were imported
 * @param importTimes milliseconds, by package name
 */
export function reportPlugins(
  plan: PluginPlan,
  later: readonly PluginProblem[] = [],
  importTimes: ReadonlyMap<string, number> = new Map(),
  loaded: readonly LoadedPlugin[] = [],
): PluginReport {
  const problems = [...plan.problems, ...later].map((problem) => ({
    ...problem,
    remedy: describeError(problem.code)?.remedy ?? '',
  }));
  const plugins = plan.found.map((found) => {
    const { name, kind, services, transports, provides, requires } = found.manifest;
    const { packageName, version, directory } = found;
    const own = loaded.find((each) => each.packageName === packageName);
    const position = plan.order.indexOf(found);
    return {
      ...{ name, kind, packageName, version, directory, services, transports, provides, requires },
      configured: found.schema !== undefined,
      order: position < 0 ? undefined : position + 1,
      importTime: importTimes.get(packageName),
      tokens: own === undefined ? { services: [], injects: [] } : tokensOf(own, loaded),
      problems: problems.filter((problem) => problem.packageName === packageName),
    };
  });
  const known = new Set<string | undefined>(plugins.map(({ packageName }) => packageName));
  return { plugins, problems: problems.filter(({ packageName }) => !known.has(packageName)) };
}

/** The report under `runtime.plugins.<name>.`. */
export function reportKeys({ plugins }: PluginReport): Map<string, DatabaseValue> {
  const keys = new Map<string, DatabaseValue>();
  for (const plugin of plugins) {
    const set = (key: string, held: DatabaseValue): unknown =>
      keys.set(`runtime.plugins.${plugin.name}.${key}`, held);
    set('package', value.string(plugin.packageName));
    set('version', value.string(plugin.version));
    set('directory', value.string(plugin.directory));
    set('kind', value.string(plugin.kind));
    set('provides', value.string(plugin.provides.join(' ')));
    set('requires', value.string(plugin.requires.join(' ')));
    for (const [key, names] of Object.entries(plugin.tokens))
      if (names.length > 0) set(key, value.string(names.join(' ')));
    if (plugin.configured) set('section', value.string(plugin.name));
    if (plugin.order !== undefined) set('order', value.u32(plugin.order));
    if (plugin.importTime !== undefined) set('import_time_ms', value.u32(Math.round(plugin.importTime)));
    if (plugin.problems.length > 0) {
      set('problems', value.string(plugin.problems.map(({ code }) => code).join(' ')));
    }
  }
  return keys;
}
