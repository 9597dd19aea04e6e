import type { PluginPlan, ReportedProblem } from '@coterie/core';
import type { Manifest } from '@coterie/sdk/manifest';
import type { PluginStatus } from '../status/snapshot.js';

/** A problem of an installed plugin, and what to do about it. */
export type InstalledProblem = Omit<ReportedProblem, 'packageName'>;

/** Describes the plugins of a project: in the order of their start, and at the end those that cannot start. */
export async function installedPlugins(
  plan: PluginPlan,
): Promise<{ plugins: PluginStatus[]; problems: InstalledProblem[] }> {
  // "--help" imports every command, and would be slow with the executive.
  const { reportPlugins } = await import('@coterie/core');
  const report = reportPlugins(plan);
  const plugins = report.plugins
    .toSorted((a, b) => (a.order ?? Infinity) - (b.order ?? Infinity))
    .map((plugin) => {
      const { name, kind, packageName, version, provides, requires, directory, importTime } = plugin;
      return {
        ...{ name, kind, packageName, version, provides, requires, directory, importTime },
        speaks: rangesOf(plugin.services),
        section: plugin.configured ? name : '',
        problems: plugin.problems.map(({ code }) => code),
      };
    });
  const all = [...report.problems, ...report.plugins.flatMap(({ problems }) => problems)];
  return {
    plugins,
    problems: all.map(({ code, severity, message, remedy }) => ({ code, severity, message, remedy })),
  };
}

/** corosync's services, below 64, have one version. */
function rangesOf(services: Manifest['services']): string {
  const ranges = services
    .filter(({ number }) => number >= 64)
    .map(({ wire: { min, max } }) => (min === max ? `${min}` : `${min} to ${max}`));
  return [...new Set(ranges)].join(', ');
}
