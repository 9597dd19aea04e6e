import { choicesOf, NO_CHOICES, type PluginChoices } from './choices.js';
import { checkCompatibility, type HostSdk } from './compatibility.js';
import { discover } from './discover.js';
import type { ListedPackage } from './installed.js';
import { orderPlugins } from './order.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';

/** The installed plugins. If all is well, also the order in which they start. */
export interface PluginPlan {
  /** Every plugin with a readable manifest, by project and package name. */
  readonly found: readonly PluginPackage[];
  /** The plugins in the order of their start. The list is empty if one of the problems is an error. */
  readonly order: readonly PluginPackage[];
  readonly problems: readonly PluginProblem[];
  readonly choices?: PluginChoices;
}

/**
 * Runs all checks of plugins that need none of their code.
 * @param project the folder of a project, or the packages themselves
 * @param given the choices for such packages; a project has its own
 */
export function planPlugins(
  project: string | readonly ListedPackage[],
  sdk: HostSdk,
  files: PackageFiles,
  given: PluginChoices = NO_CHOICES,
): PluginPlan {
  const { choices, problems: unusable } =
    typeof project === 'string' ? choicesOf(project, files) : { choices: given, problems: [] };
  const { plugins, problems: unreadable } = discover(project, files, choices.replace);
  const ordered = orderPlugins(plugins);
  const problems = [
    ...unusable,
    ...unreadable,
    ...checkCompatibility(plugins, sdk, files, Object.values(choices.replace)),
    ...ordered.problems,
  ];
  const failed = problems.some(({ severity }) => severity === 'error');
  return { found: plugins, order: failed ? [] : ordered.order, problems, choices };
}
