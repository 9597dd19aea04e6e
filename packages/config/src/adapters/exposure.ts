import { realpathSync, statSync, type BigIntStats } from 'node:fs';
import { dirname } from 'node:path';
import { attempt, SPECIAL_FILE } from '@coterie/contract/internal';

const OTHERS_MAY_READ = 0o004n;
const OTHERS_MAY_ENTER = 0o001n;

/** Returns whether the modes of the file and of all folders above it let every user of this machine read it. */
export function isReadableByOthers(file: string, { mode, nlink }: BigIntStats): boolean {
  if ((mode & OTHERS_MAY_READ) === 0n) return false;
  // A second hard link may lie in an open folder.
  return nlink !== 1n || (attempt(() => othersMayEnter(dirname(realpathSync(file)))) ?? true);
}

function othersMayEnter(folder: string): boolean {
  if ((statSync(folder, SPECIAL_FILE).mode & OTHERS_MAY_ENTER) === 0n) return false;
  return folder === dirname(folder) || othersMayEnter(dirname(folder));
}
