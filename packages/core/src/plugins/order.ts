import type { PluginPackage, PluginProblem } from './plugin-package.js';
import { errorOf, problemOf } from './problems.js';

/**
 * The plugins in the order of their start: each comes after those whose capabilities it requires. Otherwise the names
 * decide.
 */
export function orderPlugins(plugins: readonly PluginPackage[]): {
  order: readonly PluginPackage[];
  problems: readonly PluginProblem[];
} {
  const byName = plugins.toSorted((a, b) => compare(a.manifest.name, b.manifest.name));
  const providers = new Map(
    byName.flatMap((plugin) => plugin.manifest.provides.map((capability) => [capability, plugin] as const)),
  );
  const problems = byName.flatMap((plugin) => missing(plugin, [...providers.keys()]));
  const order: PluginPackage[] = [];
  const waiting = [...byName];
  const awaited = (plugin: PluginPackage): PluginPackage | undefined =>
    [...plugin.manifest.requires, ...plugin.manifest.optional]
      .map((capability) => providers.get(capability))
      .find((provider) => provider !== undefined && provider !== plugin && waiting.includes(provider));
  while (waiting.length > 0) {
    const ready = waiting.findIndex((plugin) => awaited(plugin) === undefined);
    if (ready < 0) return { order: [], problems: [...problems, cycle(waiting[0]!, awaited)] };
    order.push(...waiting.splice(ready, 1));
  }
  return { order: problems.length > 0 ? [] : order, problems };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function missing(plugin: PluginPackage, provided: readonly string[]): PluginProblem[] {
  return plugin.manifest.requires
    .filter((capability) => !provided.includes(capability))
    .map((capability) => {
      const [name] = capability.split('@');
      const other = provided.filter((candidate) => candidate.split('@')[0] === name);
      const instead = other.length > 0 ? `; there is only ${other.join(', ')}` : '';
      const message = `it requires ${capability}, which no installed plugin provides${instead}`;
      return problemOf(plugin.packageName, 'COTERIE_E_PLUGIN_REQUIRES', message);
    });
}

/** Finds a cycle among plugins that all wait for another one. */
function cycle(
  here: PluginPackage,
  awaited: (plugin: PluginPackage) => PluginPackage | undefined,
): PluginProblem {
  const path: PluginPackage[] = [];
  for (; !path.includes(here); here = awaited(here)!) path.push(here);
  const names = [...path.slice(path.indexOf(here)), here].map(({ manifest }) => manifest.name);
  const message = `plugins require each other: ${names.join(' -> ')}.`;
  return errorOf('COTERIE_E_PLUGIN_CYCLE', message, here.packageName);
}
