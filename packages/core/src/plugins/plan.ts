import { checkCompatibility, type HostSdk } from './compatibility.js';
import { discover } from './discover.js';
import type { ListedPackage } from './installed.js';
import { orderPlugins } from './order.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';

/** The installed plugins. If all is well, also the order in which they start. */
export interface PluginPlan {
  /** Every plugin with a readable manifest, by project and package name. */
  readonly found: readonly PluginPackage[];
  /** In the order of their start. Empty: one of the problems is an error. */
  readonly order: readonly PluginPackage[];
  readonly problems: readonly PluginProblem[];
}

/**
 * Makes all checks of plugins that need none of their code.
 * @param project the folder of a project, or the packages themselves
 */
export function planPlugins(
  project: string | readonly ListedPackage[],
  sdk: HostSdk,
  files: PackageFiles,
): PluginPlan {
  const { plugins, problems: unreadable } = discover(project, files);
  const ordered = orderPlugins(plugins);
  const problems = [...unreadable, ...checkCompatibility(plugins, sdk, files), ...ordered.problems];
  const failed = problems.some(({ severity }) => severity === 'error');
  return { found: plugins, order: failed ? [] : ordered.order, problems };
}
