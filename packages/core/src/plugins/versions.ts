/* A package manager can install several versions of a plugin, but a node runs only one. */
import satisfies from 'semver/functions/satisfies.js';
import intersects from 'semver/ranges/intersects.js';
import validRange from 'semver/ranges/valid.js';
import { isOwnPackage, librariesOf } from './code.js';
import { findPackage, packageVersion, readPackageJson } from './installed.js';
import { objectOrEmpty } from './json.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { warningOf } from './problems.js';

type Dependent = Pick<PluginPackage, 'packageName' | 'directory'>;

interface Requirement {
  readonly dependent: string;
  readonly plugin: PluginPackage;
  readonly range: string;
  /** The folder of the dependent's library that has the requirement, if it is not its own. */
  readonly library: string | undefined;
}

/**
 * Warns each dependent that gets another version of a plugin than it asks for.
 * @param projects the folders of the daemon's projects, or that of the member's program
 */
export function checkVersions(
  plugins: readonly PluginPackage[],
  projects: readonly string[],
  files: PackageFiles,
): PluginProblem[] {
  const running = new Map(plugins.map((plugin) => [plugin.packageName, plugin]));
  const requirementsOf = ({ packageName, directory }: Dependent, library?: string): Requirement[] => {
    const from = library ?? directory;
    return Object.entries(specsIn(from, files)).flatMap(([name, spec]) => {
      const plugin = name === packageName ? undefined : running.get(name);
      const range = plugin && rangeOf(name, spec, from, files);
      return plugin && range ? { dependent: packageName, plugin, range, library } : [];
    });
  };
  // Ours are released together. A member's local definitions are no packages, and have the folder of one of ours.
  const ours = new Set(plugins.flatMap((each) => (isOwnPackage(each.packageName) ? each.directory : [])));
  const foreign = plugins.filter(({ directory }) => !ours.has(directory));
  // The search of all libraries delays the start, so it needs a service that another plugin could use.
  const isShared = foreign.length > 1 && foreign.some(({ manifest }) => manifest.kind === 'service');
  const requirements = [
    ...foreign.flatMap((plugin) =>
      [undefined, ...(isShared ? librariesOf(plugin.directory, files) : [])].flatMap((library) =>
        requirementsOf(plugin, library),
      ),
    ),
    ...projects.flatMap((directory) =>
      requirementsOf({ packageName: `the project ${directory}`, directory })
        .filter(({ plugin }) => foreign.includes(plugin))
        // Whether a project's own copy fits is for its package manager to say: it may be linked or overridden.
        .filter(
          (each) =>
            isMet(each) || findPackage(each.plugin.packageName, directory, files) !== each.plugin.directory,
        ),
    ),
  ];
  const met = requirements.filter(isMet);
  return requirements.filter((each) => !isMet(each)).map((unmet) => describe(unmet, met));
}

function specsIn(folder: string, files: PackageFiles): Readonly<Record<string, unknown>> {
  const json = readPackageJson(folder, files);
  return {
    ...objectOrEmpty(json?.peerDependencies),
    ...objectOrEmpty(json?.dependencies),
    ...objectOrEmpty(json?.optionalDependencies),
  };
}

/** A tarball, a tag, a repository or a workspace stands for the version that it has installed. */
function rangeOf(name: string, spec: unknown, from: string, files: PackageFiles): string | undefined {
  const asRange = (text: unknown): string | undefined =>
    typeof text === 'string' && validRange(text) !== null
      ? text.trim().replaceAll(/\s+/g, ' ') || '*'
      : undefined;
  const range = asRange(spec);
  if (range !== undefined) return range;
  const copy = findPackage(name, from, files);
  return copy === undefined ? undefined : asRange(packageVersion(copy, files));
}

function isMet({ plugin, range }: Requirement): boolean {
  return range === '*' || satisfies(plugin.version, range, { includePrerelease: true });
}

function describe(
  { dependent, plugin, range, library }: Requirement,
  met: readonly Requirement[],
): PluginProblem {
  const { packageName, version, directory } = plugin;
  const others = met.filter((other) => other.plugin === plugin);
  const conflict = others.find((other) => !intersects(other.range, range));
  const who = library === undefined ? 'it' : `its library ${library}`;
  const askers = others.map((other) => `; ${other.dependent} asks for ${other.range}`).join('');
  const remedy =
    conflict === undefined
      ? `Install "${packageName}@${range}" in the project itself, whose version takes precedence; a member also names it in "engines"`
      : `No version suits both: update ${conflict.dependent} or ${dependent}, so that they agree on one`;
  const message = `${who} needs ${packageName} ${range}, but gets ${version} (${directory})${askers}. ${remedy}`;
  return warningOf(dependent, 'COTERIE_W_PLUGIN_VERSION', message);
}
