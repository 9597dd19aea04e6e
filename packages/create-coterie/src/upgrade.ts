import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/client';
import { decodeText } from '@coterie/sdk/host';
import { changeProject, type ChangeOptions } from './install/change.js';
import { isWithin, remove } from './install/files.js';
import { HOST, OWN_NAME } from './install/own-packages.js';
import type { Workspace } from './install/workspace.js';
import { vendor, type LocalPackage } from './local-packages.js';
import { pack } from './pack.js';
import { dependenciesOf, editPackageJson, pathOf, readPackageJson, textOfJson } from './package-json.js';

const OWN_TARBALL = /\/vendor\/(create-)?coterie-[\w.-]+\.tgz$/;

/**
 * Replaces the tarballs of Coterie in a generated project by those of this release, and installs them. The projects of
 * a workspace share these packages, so all of them move.
 * @throws CoterieError COTERIE_E_PROJECT, COTERIE_E_INSTALL. Nothing has changed then
 */
export function upgradeProject(
  folder: string,
  options: ChangeOptions = {},
): { version: string; tarballs: number } {
  if (tarballsOf(resolve(folder)).length === 0) {
    const message = `${folder} has no tarballs of Coterie in vendor/: upgrade it with its package manager`;
    throw new CoterieError('COTERIE_E_PROJECT', message);
  }
  return changeProject(folder, options, (copy, run) => {
    const projects = copy.packages.filter((each) => tarballsOf(each).length > 0);
    const before = projects.flatMap(tarballsOf);
    const packed = new Map<string, LocalPackage>();
    for (const project of projects)
      editPackageJson(project, (json) => {
        // Those of a project that has moved into the workspace would name deleted files.
        for (const { name } of before) delete json.resolutions?.[name];
        for (const [path, local] of vendor(json, relative(project, copy.root)))
          packed.set(join(project, path), local);
      });
    const after = new Set(projects.flatMap(tarballsOf).map(({ path }) => path));
    for (const { path } of before) if (!after.has(path) && isWithin(copy.root, path)) remove(path);
    for (const [path, local] of packed) {
      makeFolderSync(dirname(path));
      writeFileSync(path, pack(local));
    }
    forget(
      copy,
      before.map(({ name }) => name),
    );
    run('install');
    return { version: [...packed.values()][0]!.json.version, tarballs: packed.size };
  });
}

function tarballsOf(project: string): { name: string; path: string }[] {
  return Object.entries(dependenciesOf(readPackageJson(project)))
    .map(([name, spec]) => ({ name, path: pathOf(spec, project) ?? '' }))
    .filter(({ name, path }) => OWN_NAME.test(name) && name !== HOST && OWN_TARBALL.test(path));
}

/** npm would keep a package whose version is the same. */
function forget({ root, packages }: Workspace, names: readonly string[]): void {
  if (!['package-lock.json', 'node_modules/.package-lock.json'].some((file) => existsSync(join(root, file))))
    return;
  const paths = packages.flatMap((folder) => names.map((name) => join(folder, 'node_modules', name)));
  for (const path of [...paths, join(root, 'node_modules/.package-lock.json')]) remove(path);
  const file = join(root, 'package-lock.json');
  if (!existsSync(file)) return;
  const lock = JSON.parse(decodeText(readFileSync(file))) as { packages?: Record<string, unknown> };
  for (const path of paths) delete lock.packages?.[relative(root, path)];
  writeFileSync(file, textOfJson(lock));
}
