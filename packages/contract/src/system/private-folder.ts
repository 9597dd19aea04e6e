import { realpathSync, statSync, type BigIntStats } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';
import { SPECIAL_FILE } from './stat-options.js';

const OTHERS_MAY_ENTER = 0o001n;

/** Returns whether a folder above the file keeps other users away from it. Returns false if that is not certain. */
export function isInPrivateFolder(file: string, { nlink }: BigIntStats): boolean {
  // A second hard link may lie in an open folder.
  return nlink === 1n && (attempt(() => isPrivate(dirname(realpathSync(file)))) ?? false);
}

function isPrivate(folder: string): boolean {
  if ((statSync(folder, SPECIAL_FILE).mode & OTHERS_MAY_ENTER) === 0n) return true;
  return folder !== dirname(folder) && isPrivate(dirname(folder));
}
