/* Which plugins are supervised, and where their code is. */
import type { PluginCode } from '@coterie/contract/internal';
import { findPackage, neededBy, readPackageJson } from './installed.js';
import { objectOrEmpty } from './json.js';
import type { PackageFiles, PluginPackage } from './plugin-package.js';

export function isOwnPackage(name: string): boolean {
  return name === 'coterie' || name.startsWith('@coterie/');
}

/** A daemon with only Coterie's plugins pays for no supervisor, and no node can continue after its transport has failed. */
export function isSupervised({
  packageName,
  manifest,
}: Pick<PluginPackage, 'packageName' | 'manifest'>): boolean {
  return manifest.kind === 'service' || (!isOwnPackage(packageName) && manifest.kind !== 'transport');
}

export function codeOf({ manifest, directory }: PluginPackage, files: PackageFiles): PluginCode {
  let libraries: readonly string[] | undefined;
  return { manifest, directory, libraries: () => (libraries ??= librariesOf(directory, files)) };
}

/** The folders of all direct and indirect dependencies, except through other plugins. */
export function librariesOf(directory: string, files: PackageFiles): string[] {
  const found = new Set([directory]);
  for (const from of found)
    for (const name of neededBy(from, files)) {
      const folder = isOwnPackage(name) ? undefined : findPackage(name, from, files);
      if (folder === undefined || found.has(folder)) continue;
      if (objectOrEmpty(readPackageJson(folder, files)?.coterie)['manifest'] === undefined) found.add(folder);
    }
  return [...found].slice(1);
}
