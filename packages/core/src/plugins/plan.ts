import { choicesOf, NO_CHOICES, type PluginChoices } from './choices.js';
import { checkCompatibility, type HostSdk } from './compatibility.js';
import { discover } from './discover.js';
import { ignoredKeys } from './ignored-keys.js';
import { ignoredPackages, unknownReplaced } from './ignored-packages.js';
import { addedProject, type ListedPackage } from './installed.js';
import { orderPlugins } from './order.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { packageJsonWarning } from './problems.js';
import { checkVersions } from './versions.js';

/** The installed plugins. If all is well, also the order in which they start. */
export interface PluginPlan {
  /** Every plugin with a readable manifest, by project and package name. */
  readonly found: readonly PluginPackage[];
  /** The plugins in the order of their start. The list is empty if one of the problems is an error. */
  readonly order: readonly PluginPackage[];
  readonly problems: readonly PluginProblem[];
  readonly choices?: PluginChoices;
  /** Whether an error may have kept a plugin out of `found`. */
  readonly isIncomplete?: boolean;
}

/**
 * Runs all checks of plugins that need none of their code.
 * @param project the folder of a project, or the packages themselves
 * @param given the choices for such packages; a project has its own
 * @param program the project of the program that has listed such packages
 */
export function planPlugins(
  project: string | readonly ListedPackage[],
  sdk: HostSdk,
  files: PackageFiles,
  given: PluginChoices = NO_CHOICES,
  program?: string,
): PluginPlan {
  const { choices, problems: unusable } =
    typeof project === 'string' ? choicesOf(project, files) : { choices: given, problems: [] };
  const { plugins, problems: unreadable } = discover(project, files, choices.replace);
  const ordered = orderPlugins(plugins);
  const projects =
    typeof project === 'string'
      ? [project, addedProject(project, files)].filter((each) => each !== undefined)
      : [];
  const dependents = program === undefined ? projects : [program];
  const known = new Set([
    ...Object.keys(choices.replace),
    ...[...plugins, ...unreadable].map(({ packageName }) => packageName),
  ]);
  const problems = [
    // These come first, because they may be the cause of an error.
    ...projects.flatMap((folder) =>
      Array.from(ignoredKeys(folder, files), (sentence) => packageJsonWarning(folder, sentence)),
    ),
    ...ignoredPackages(projects, plugins, known, files),
    ...unknownReplaced(choices.replace, dependents, plugins, files),
    ...checkVersions(plugins, dependents, files),
    ...unusable,
    ...unreadable,
    ...checkCompatibility(plugins, sdk, files, Object.values(choices.replace)),
    ...ordered.problems,
  ];
  const order = problems.some(isError) ? [] : ordered.order;
  return { found: plugins, order, problems, choices, isIncomplete: unreadable.some(isError) };
}

function isError({ severity }: PluginProblem): boolean {
  return severity === 'error';
}
