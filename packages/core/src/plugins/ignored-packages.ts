/* Finds packages that were meant to run, or to be replaced, and are not. */
import { didYouMean } from '@coterie/config';
import { shown } from '@coterie/contract/internal';
import { FIRST_FOREIGN_SERVICE, FIRST_FREE_SERVICE } from '../engines/service-numbers.js';
import type { PluginChoices } from './choices.js';
import { isOwnPackage } from './code.js';
import { misspeltCoterie } from './ignored-keys.js';
import { findPackage, type PackageJson, readPackageJson, whyUnreadable } from './installed.js';
import { objectOrEmpty } from './json.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { packageJsonWarning, warningOf } from './problems.js';

type Section = keyof PackageJson & `${string}ependencies`;

/** @param known the packages that run, are replaced, or have an error */
export function* ignoredPackages(
  projects: readonly string[],
  plugins: readonly PluginPackage[],
  known: ReadonlySet<string | undefined>,
  files: PackageFiles,
): Generator<PluginProblem> {
  function* idle(from: string, sections: readonly Section[]) {
    const own = readPackageJson(from, files);
    for (const section of sections)
      for (const name of Object.keys(objectOrEmpty(own?.[section]))) {
        // A generated project has the packages that its CLI needs in devDependencies.
        if (known.has(name) || (section === 'devDependencies' && isOwnPackage(name))) continue;
        const directory = findPackage(name, from, files);
        if (directory !== undefined)
          yield { name, section, directory, json: readPackageJson(directory, files) };
      }
  }

  for (const project of projects) {
    const settings = objectOrEmpty(readPackageJson(project, files)?.coterie);
    // A project that names its plugins, or is one, has the others on purpose.
    if ('plugins' in settings || 'manifest' in settings) continue;
    for (const { name, section, json } of idle(project, [
      'optionalDependencies',
      'peerDependencies',
      'devDependencies',
    ]))
      if ('manifest' in objectOrEmpty(json?.coterie)) yield misplaced(project, name, section);
  }
  for (const { directory: from, packageName } of plugins) {
    if (isOwnPackage(packageName)) continue;
    for (const { name, section, directory, json } of idle(from, [
      'dependencies',
      'peerDependencies',
      'optionalDependencies',
    ])) {
      if (json === undefined)
        yield warningOf(name, 'COTERIE_W_PACKAGE_JSON', whyUnreadable(directory, files));
      else if (section === 'optionalDependencies' && objectOrEmpty(json.coterie)['kind'] === 'service')
        yield misplaced(from, name, section);
      else yield* missingManifest(directory, json);
    }
  }
}

function misplaced(folder: string, name: string, section: Section): PluginProblem {
  return packageJsonWarning(
    folder,
    `the plugin ${name} does not run, because it is in "${section}": move it to "dependencies".`,
  );
}

/** Warns of a package that looks like a plugin, but counts as a library. */
export function missingManifest(directory: string, json: PackageJson): PluginProblem[] {
  const settings = objectOrEmpty(json.coterie);
  if ('manifest' in settings || 'plugins' in settings) return [];
  const [misspelt] = misspeltCoterie(json);
  const hasKeyword = Array.isArray(json.keywords) && json.keywords.includes('coterie-plugin');
  if (misspelt === undefined && !hasKeyword && !('entry' in settings)) return [];
  const why = misspelt ?? 'coterie.manifest is missing.';
  return [packageJsonWarning(directory, `the package does not run as a plugin: ${why}`)];
}

/** Warns of the keys of `replace` that are no plugins. */
export function* unknownReplaced(
  replace: PluginChoices['replace'],
  projects: readonly string[],
  plugins: readonly PluginPackage[],
  files: PackageFiles,
): Generator<PluginProblem> {
  const folders = [...projects, ...plugins.map(({ directory }) => directory)];
  for (const [old, by] of Object.entries(replace)) {
    const isInstalled = folders.some((from) => {
      const directory = findPackage(old, from, files);
      return directory !== undefined && readPackageJson(directory, files)?.coterie !== undefined;
    });
    if (isInstalled || holdsReservedNumber(by, plugins)) continue;
    const others = plugins.map(({ packageName }) => packageName).filter((name) => name !== by);
    const meant = plugins.find(({ manifest }) => manifest.name === old)?.packageName ?? old;
    const message = `"replace" names ${shown(old)}, which is no installed plugin.${didYouMean(meant, others)}`;
    yield { code: 'COTERIE_W_PLUGIN_REPLACE', severity: 'warning', packageName: undefined, message };
  }
}

/** Such a fork needs its entry in `replace` even after the original has been uninstalled. */
function holdsReservedNumber(fork: string, plugins: readonly PluginPackage[]): boolean {
  const numbers = (ofFork: boolean): number[] =>
    plugins
      .filter(({ packageName }) => (packageName === fork) === ofFork)
      .flatMap(({ manifest }) => manifest.services.map(({ number }) => number));
  return numbers(true).some(
    (number) =>
      number >= FIRST_FOREIGN_SERVICE && number < FIRST_FREE_SERVICE && !numbers(false).includes(number),
  );
}
