import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findPackage, packageFiles } from '@coterie/core';
import { readPackageJson } from '@coterie/core/project';
import { makeFolderSync } from '@coterie/sdk/internal';

/** What a daemon has around a plugin under development, as far as it is installed. */
const AROUND = [
  'core',
  'engine-cfg',
  'engine-confdb',
  'engine-cpg',
  'engine-history',
  'engine-locks',
  'engine-quorum',
  'store-leveldb',
  'transport-knet',
  'transport-udp',
].map((name) => `@coterie/${name}`);

export interface PackageJson {
  readonly name?: string;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly coterie?: {
    readonly manifest?: unknown;
    readonly name?: string;
    readonly entry?: string;
    readonly plugins?: unknown;
    readonly replace?: unknown;
    readonly providers?: unknown;
  };
}

/** Empty if the folder has none that can be read: npm or the daemon says what is wrong with it. */
export function packageJsonIn(folder: string): PackageJson {
  return (readPackageJson(folder, packageFiles) ?? {}) as PackageJson;
}

export function isPlugin(folder: string): boolean {
  return packageJsonIn(folder).coterie?.manifest !== undefined;
}

/** The names of the packages that a project needs, with the folder of each that is installed. */
export function dependenciesOf(folder: string): ReadonlyMap<string, string | undefined> {
  const { dependencies, devDependencies } = packageJsonIn(folder);
  const names = Object.keys({ ...dependencies, ...devDependencies });
  return new Map(names.map((name) => [name, findPackage(name, folder, packageFiles)]));
}

/**
 * Writes the project of a daemon that runs the plugin in `folder`, and the plugins that it depends on. The plugin's own
 * installation of Coterie comes before that of this command, so that daemon and plugin share one SDK.
 * @param plugins the folders of plugins by their names, in place of a `folder` that is none itself
 */
export function composeDaemon(folder: string, project: string, plugins?: ReadonlyMap<string, string>): void {
  const packages = new Map<string, string>();
  for (const name of AROUND) {
    const found =
      findPackage(name, folder, packageFiles) ?? findPackage(name, import.meta.dirname, packageFiles);
    if (found !== undefined) packages.set(name, found);
  }
  const { name = 'plugin', coterie: { replace, providers } = {} } = packageJsonIn(folder);
  const own = plugins ?? new Map([[name, folder]]);
  const ownNames = Array.from(own.values(), (found) => packageJsonIn(found).coterie?.name);
  const installed = dependenciesOf(folder);
  for (const [each, found] of installed) {
    if (found === undefined) continue;
    const { name: original = each, coterie } = packageJsonIn(found);
    if (!isPlugin(found) && !(plugins && coterie?.plugins)) continue;
    // The tests of an upgrade install an earlier release, usually under an alias.
    const isSecondRelease = original !== each && [own, installed, packages].some((all) => all.has(original));
    if (!isSecondRelease && !ownNames.includes(coterie?.name)) packages.set(each, found);
  }
  for (const [each, found] of own) packages.set(each, found);

  rmSync(project, { recursive: true, force: true });
  for (const [packageName, found] of packages) {
    const link = join(project, 'node_modules', packageName);
    makeFolderSync(dirname(link));
    symlinkSync(found, link);
  }
  const dependencies = Object.fromEntries([...packages.keys()].map((each) => [each, '*']));
  writeFileSync(
    join(project, 'package.json'),
    JSON.stringify({ private: true, dependencies, coterie: { replace, providers } }, undefined, 2),
  );
}
