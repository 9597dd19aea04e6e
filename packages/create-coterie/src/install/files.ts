import {
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  fsyncSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  type Stats,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { decodeText } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';

/** pnpm shares these files with its store, and so never writes to them. */
const IN_PNPM_STORE = /\/\.pnpm\/[^/]+\/node_modules\/(?!(.*\/)?\.bin\/)/;

export function lstat(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}

/** A missing file counts as empty. */
export function textOf(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

/** Empty for a folder that cannot be listed. */
export function namesIn(folder: string): string[] {
  return attempt(() => readdirSync(folder)) ?? [];
}

export function remove(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

/** Also true for a bind mount, which has the device of its parent: rename(2) compares the mounts before it looks for the file. */
export function isMountPoint(folder: string): boolean {
  try {
    renameSync(join(folder, '.coterie-probe'), join(dirname(folder), '.coterie-probe'));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EXDEV';
  }
}

export function isWithin(folder: string, path: string): boolean {
  return !/^\.\.(\/|$)/.test(relative(folder, path));
}

/** Yields the folders above a path, the nearest first. */
export function* ancestors(path: string): Generator<string> {
  for (let folder = path; folder !== dirname(folder);) yield (folder = dirname(folder));
}

export function syncFolder(folder: string): void {
  const descriptor = openSync(folder, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Keeps owners, modes and the targets of symlinks, and also times, by which package managers detect changes. */
export function copyTree(from: string, to: string, onSymlink?: (target: string) => void): void {
  const stats = lstatSync(from);
  if (stats.isSymbolicLink()) {
    const target = readlinkSync(from);
    onSymlink?.(target);
    return symlinkSync(target, to);
  }
  if (stats.isDirectory()) {
    mkdirSync(to);
    for (const name of readdirSync(from)) copyTree(join(from, name), join(to, name), onSymlink);
    chmodSync(to, stats.mode);
  } else if (!stats.isFile() || (stats.nlink > 1 && IN_PNPM_STORE.test(from) && hardLink(from, to))) return;
  else copyFileSync(from, to, constants.COPYFILE_FICLONE);
  // Only root may keep another user's ownership.
  attempt(() => lchownSync(to, stats.uid, stats.gid));
  utimesSync(to, stats.atime, stats.mtime);
}

/** Returns false if the file system or the file's owner does not allow it. */
export function hardLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch {
    return false;
  }
}
