import type { BigIntStats } from 'node:fs';
import { isInPrivateFolder } from '@coterie/contract/host';

const OTHERS_MAY_READ = 0o004n;

/** Returns whether the modes of the file and of all folders above it let every user of this machine read it. */
export function isReadableByOthers(file: string, status: BigIntStats): boolean {
  return (status.mode & OTHERS_MAY_READ) !== 0n && !isInPrivateFolder(file, status);
}
