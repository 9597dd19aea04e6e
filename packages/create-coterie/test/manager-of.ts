import childProcess from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { PackageManager } from '../dist/install/package-manager.js';

/** Returns the package manager of a project that names it, as in `npm@9.4.0`. The program need not be installed. */
export function managerOf(id: string): PackageManager {
  const [name, version] = id.split('@');
  const root = mkdtempSync(join(tmpdir(), 'coterie-manager-'));
  writeFileSync(join(root, 'package.json'), JSON.stringify({ packageManager: `${name}@0.0.0` }));
  const spawn = mock.method(childProcess, 'spawnSync', (program: string, args: string[]) =>
    program === name && args.join() === '--version'
      ? { status: 0, stdout: `${version}\n` }
      : { status: 1, stdout: '', stderr: 'unknown command' },
  );
  syncBuiltinESMExports();
  try {
    const manager = new PackageManager(root);
    // It asks for the version only once.
    manager.hasVersion('*');
    return manager;
  } finally {
    spawn.mock.restore();
    syncBuiltinESMExports();
    rmSync(root, { recursive: true });
  }
}
