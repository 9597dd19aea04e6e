/** `@coterie/core/project`: finds a project and its packages without loading the executive or ajv. */
import { dirname, join, resolve } from 'node:path';
import { addedProject, findProject, readPackageJson } from '../plugins/installed.js';
import { packageFiles } from './package-files.js';

export { isTooOld, OLDEST_RELEASE } from '../oldest-release.js';
export { choicesOf, type PluginChoices } from '../plugins/choices.js';
export { exportOf } from '../plugins/exported.js';
export {
  addedProject,
  findPackage,
  installedPackages,
  readPackageJson,
  type InstalledPackage,
  whyUnreadable,
} from '../plugins/installed.js';
export { packageFiles };

/**
 * Returns the project of a program: the one around the path by which it was called, or else the one around its real
 * path. A package manager may have put the program elsewhere, such as in the root of a workspace. Then it is the first
 * project around one of `hints` that belongs to that installation, and depends on the daemon.
 */
export function projectOf(program: string, hints: readonly string[] = ['.']): string | undefined {
  const called = resolve(program);
  const around =
    findProject(dirname(called), packageFiles) ??
    findProject(dirname(packageFiles.realpath(called) ?? called), packageFiles);
  if (around === undefined) return undefined;
  const root = around.replace(/\/node_modules\/.*/, '');
  if (root === around && dependsOnDaemon(root)) return root;
  const inside = join(packageFiles.realpath(root) ?? root, '/');
  const hinted = hints.flatMap(
    (hint) => findProject(packageFiles.realpath(hint) ?? hint, packageFiles) ?? [],
  );
  return hinted.find((project) => `${project}/`.startsWith(inside) && dependsOnDaemon(project)) ?? around;
}

function dependsOnDaemon(project: string): boolean {
  const dependencies = Object(readPackageJson(project, packageFiles)?.dependencies) as object;
  return '@coterie/core' in dependencies || 'coterie' in dependencies;
}

/**
 * Returns the project of the daemon that a command in `folder` refers to: the nearest one at or above that folder, or
 * else the one that contains this package. A project that is added to the latter has no daemon of its own.
 */
export function projectAround(folder: string): string {
  const near = findProject(resolve(folder), packageFiles);
  const own = findProject(import.meta.dirname, packageFiles) ?? folder;
  return near === undefined || near === addedProject(own, packageFiles) ? own : near;
}
