/*
 * Replaces several files and folders atomically, so that a reader needs no recovery after a crash:
 *
 * 1. Each entry becomes a symlink that leads through `current` to its old version.
 * 2. One rename points `current` to the new versions. This is the commit point.
 * 3. Each symlink is replaced by the version to which it leads.
 *
 * Both versions stay in the folder of their entry, where their relative symlinks and their imports still resolve.
 */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { attempt } from '@coterie/sdk/internal';
import { exchange } from './exchange.js';
import { copyTree, hardLink, isWithin, lstat, remove, syncFolder, textOf } from './files.js';

/** The folder of a change in progress, in the root of the workspace. */
export const WORK = '.coterie-change';
const JOURNAL = 'entries.json';
const SIDES = ['old', 'new'] as const;
type Side = (typeof SIDES)[number];

/** Where a file is after {@link settle}, for a program that was started while a change was interrupted. */
export function settledPath(path: string): string {
  return path.replaceAll(/\/\.coterie-(old|new)\./g, '/');
}

/**
 * Takes steps 1 and 2. Call {@link settle} afterwards, also after an error.
 * @param entries relative paths; one that `staged` lacks is deleted
 */
export function commit(root: string, staged: string, entries: readonly string[]): void {
  const work = join(root, WORK);
  const paths = entries.map((entry) => join(root, entry));
  for (const side of SIDES) {
    const folder = join(work, side);
    makeFolderSync(folder);
    // The daemon may have another user.
    for (const each of [work, folder]) chmodSync(each, 0o755);
    paths.forEach((path, index) =>
      symlinkSync(relative(folder, versionOf(path, side)), join(folder, `${index}`)),
    );
  }
  symlinkSync('old', join(work, 'current'));
  symlinkSync('new', join(work, 'next'));
  writeFileSync(join(work, 'draft'), JSON.stringify(entries), { flush: true });
  renameSync(join(work, 'draft'), join(work, JOURNAL));
  for (const entry of entries) {
    makeFolderSync(dirname(join(root, entry)));
    if (lstat(join(staged, entry))) renameOrCopy(join(staged, entry), versionOf(join(root, entry), 'new'));
  }
  // No package manager flushes its files, and one syncfs(2) costs less than thousands of fsyncs.
  const volumes = parentsOf(paths).filter((folder) => statSync(folder).dev !== statSync(root).dev);
  const { status, error, stderr } = spawnSync('sync', ['-f', root, ...volumes], { encoding: 'utf8' });
  if (status !== 0) throw error ?? new Error(stderr.trim());
  paths.forEach((path, index) => redirect(path, index, work));
  syncParents(paths);
  renameSync(join(work, 'next'), join(work, 'current'));
}

/** Takes step 3, and deletes all that a change has left. It is idempotent, and needs no free space. */
export function settle(root: string): void {
  const work = join(root, WORK);
  const paths = (JSON.parse(textOf(join(work, JOURNAL)) || '[]') as string[])
    .map((entry) => join(root, entry))
    .filter((path) => isWithin(root, path));
  if (paths.length > 0) {
    syncFolder(work);
    const side = readlinkSync(join(work, 'current')) === 'new' ? 'new' : 'old';
    paths.forEach((path, index) => restore(path, versionOf(path, side), deletionMark(work, index)));
    syncParents(paths);
    for (const path of paths) for (const each of [...SIDES, 'link'] as const) remove(versionOf(path, each));
    remove(join(work, JOURNAL));
  }
  remove(work);
}

function redirect(path: string, index: number, work: string): void {
  const old = versionOf(path, 'old');
  const stats = lstat(path);
  symlinkSync(relative(realpathSync(dirname(path)), join(work, 'current', `${index}`)), old);
  if (stats && exchange(path, old)) return;
  const link = versionOf(path, 'link');
  renameSync(old, link);
  // A folder is missing until the next rename.
  if (stats && (stats.isDirectory() || !hardLink(path, old))) move(path, old, deletionMark(work, index));
  renameSync(link, path);
}

function move(from: string, to: string, mark: string): void {
  if (renameOrCopy(from, to) === 'renamed') return;
  writeFileSync(mark, '');
  remove(from);
  remove(mark);
}

/** A rename cannot cross a mount point, or take a folder from a lower layer of overlayfs. */
function renameOrCopy(from: string, to: string): 'renamed' | 'copied' {
  try {
    renameSync(from, to);
    return 'renamed';
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
    copyTree(from, to);
    return 'copied';
  }
}

function restore(path: string, version: string, mark: string): void {
  if (lstat(mark)) for (const each of [path, mark]) remove(each);
  if (lstat(path) && !isRedirect(path)) return;
  const stats = lstat(version);
  if (stats === undefined || isRedirect(version)) return remove(path);
  if (stats.isDirectory() && lstat(path)) {
    if (exchange(path, version)) return;
    remove(path);
  }
  renameSync(version, path);
}

function isRedirect(path: string): boolean {
  return attempt(() => readlinkSync(path))?.includes(`${WORK}/current/`) ?? false;
}

function versionOf(path: string, side: Side | 'link'): string {
  return join(dirname(path), `.coterie-${side}.${basename(path)}`);
}

/** This file exists while an entry is partly deleted. */
function deletionMark(work: string, index: number): string {
  return join(work, `deleting-${index}`);
}

function parentsOf(paths: readonly string[]): string[] {
  return [...new Set(paths.map((path) => dirname(path)))];
}

function syncParents(paths: readonly string[]): void {
  for (const folder of parentsOf(paths)) if (lstat(folder)) syncFolder(folder);
}
