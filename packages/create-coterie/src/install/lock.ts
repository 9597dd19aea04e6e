import { spawnSync } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { CoterieError } from '@coterie/sdk';
import '../errors.js';

/** macOS has this flag of open(2) instead of flock(1). */
const O_EXLOCK = 0x20;

/**
 * Waits for an exclusive lock on a folder. It lasts until the returned descriptor is closed, also in each child that
 * has inherited it. So a killed command leaves no stale lock, and the next one waits for its orphans.
 * @throws CoterieError COTERIE_E_INSTALL
 */
export function lockFolder(folder: string): number {
  if (process.platform === 'darwin') return openSync(folder, constants.O_RDONLY | O_EXLOCK);
  const descriptor = openSync(folder, 'r');
  const flock = (...flags: string[]) =>
    spawnSync('flock', [...flags, '3'], { stdio: ['ignore', 'ignore', 'inherit', descriptor] });
  let result = flock('-n');
  if (result.status === 1) {
    process.stderr.write(`Waiting for another command that changes ${folder}\n`);
    result = flock();
  }
  if (result.status === 0) return descriptor;
  closeSync(descriptor);
  const reason = result.error?.message ?? 'flock has failed';
  throw new CoterieError('COTERIE_E_INSTALL', `cannot lock ${folder}: ${reason}`);
}
