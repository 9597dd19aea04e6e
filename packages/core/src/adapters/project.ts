/** `@coterie/core/project`: finds a project and its packages without loading the executive or ajv. */
import { dirname, resolve } from 'node:path';
import { addedProject, findProject } from '../plugins/installed.js';
import { packageFiles } from './package-files.js';

export { choicesOf, isChoice, type PluginChoices } from '../plugins/choices.js';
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
 * path.
 */
export function projectOf(program: string): string | undefined {
  const called = resolve(program);
  return (
    findProject(dirname(called), packageFiles) ??
    findProject(dirname(packageFiles.realpath(called) ?? called), packageFiles)
  );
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
