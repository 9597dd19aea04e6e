import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { vendor } from './local-packages.js';
import { pack } from './pack.js';
import { readPackageJson, textOfJson, writePackageJson, type PackageJson } from './package-json.js';
import { installPackages } from './package-manager.js';

const OWN_PACKAGE = /^(@coterie\/[a-z-]+|create-coterie)$/;
const OWN_TARBALL = /^file:(?:\.\/)?(vendor\/(?:create-)?coterie-[\w.-]+\.tgz)$/;

/**
 * Replaces the tarballs of Coterie in a generated project by those of this release, and installs them.
 * @throws CoterieError COTERIE_E_PROJECT, COTERIE_E_INSTALL
 */
export function upgradeProject(folder: string): { version: string; tarballs: number } {
  const json = readPackageJson(folder);
  const before = tarballsOf(json);
  if (before.size === 0) {
    const message = `${folder} has no tarballs of Coterie in vendor/: upgrade it with its package manager`;
    throw new CoterieError('COTERIE_E_PROJECT', message);
  }
  // All are packed first: this command may run from the project's own node_modules.
  const packed = [...vendor(json)].map(([path, local]) => ({
    path,
    version: local.json.version,
    bytes: pack(local),
  }));
  for (const { path, bytes } of packed) writeFileSync(join(folder, path), bytes);
  writePackageJson(folder, json);
  const after = new Set(tarballsOf(json).values());
  for (const path of before.values()) if (!after.has(path)) rmSync(join(folder, path), { force: true });
  forget(folder, [...before.keys()]);
  installPackages(folder);
  return { version: packed[0]!.version, tarballs: packed.length };
}

/** The paths of Coterie's tarballs, by package. */
function tarballsOf({ dependencies, devDependencies }: PackageJson): Map<string, string> {
  return new Map(
    Object.entries({ ...devDependencies, ...dependencies }).flatMap(([name, spec]) => {
      const path = OWN_PACKAGE.test(name) ? OWN_TARBALL.exec(spec)?.[1] : undefined;
      return path === undefined ? [] : [[name, path] as const];
    }),
  );
}

/** npm would keep a package whose version is the same, and ask the registry for what a locked one depends on. */
function forget(folder: string, names: readonly string[]): void {
  for (const name of [...names, '.package-lock.json'])
    rmSync(join(folder, 'node_modules', name), { recursive: true, force: true });
  const file = join(folder, 'package-lock.json');
  if (!existsSync(file)) return;
  const lock = JSON.parse(readFileSync(file, 'utf8')) as { packages?: Record<string, unknown> };
  for (const name of names) delete lock.packages?.[`node_modules/${name}`];
  writeFileSync(file, textOfJson(lock));
}
