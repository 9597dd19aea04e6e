import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import './errors.js';

/**
 * Installs a project's dependencies and these further ones, with the package manager whose lock file it has.
 * @throws CoterieError COTERIE_E_INSTALL
 */
export function installPackages(folder: string, packages: readonly string[] = []): void {
  const has = (file: string): boolean => existsSync(join(folder, file));
  const manager = has('pnpm-lock.yaml') ? 'pnpm' : has('yarn.lock') ? 'yarn' : 'npm';
  const verb = manager === 'npm' || packages.length === 0 ? 'install' : 'add';
  const { status, error } = spawnSync(manager, [verb, ...packages], { cwd: folder, stdio: 'inherit' });
  if (status !== 0)
    throw new CoterieError(
      'COTERIE_E_INSTALL',
      `"${manager} ${verb}" has failed in ${folder}${error ? `: ${error.message}` : ''}`,
    );
}
