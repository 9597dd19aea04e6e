import { join } from 'node:path';
import type { PackageFiles } from './plugin-package.js';

/** The folder of a project that exists only as a list of its dependencies. */
export const LISTED_PROJECT = '/project';

/** @deprecated Give the packages to `planPlugins`. */
export function listedProject(folders: ReadonlyMap<string, string>, disk: PackageFiles): PackageFiles {
  const dependencies = Object.fromEntries([...folders.keys()].map((name) => [name, '*']));
  const real = (path: string): string => {
    for (const [name, folder] of folders) {
      const link = join(LISTED_PROJECT, 'node_modules', name);
      if (path === link || path.startsWith(`${link}/`)) return folder + path.slice(link.length);
    }
    return path;
  };
  return {
    readFile: (path) =>
      path === join(LISTED_PROJECT, 'package.json')
        ? JSON.stringify({ dependencies })
        : disk.readFile(real(path)),
    realpath: (path) => disk.realpath(real(path)),
  };
}
