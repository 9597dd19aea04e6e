/* Keeps the installed packages of a project, so that a change can be undone without a package manager or a registry. */
import { chmodSync, closeSync, lchownSync, mkdirSync, readdirSync, realpathSync, renameSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/client';
import { attempt } from '@coterie/sdk/internal';
import { commit, settle, WORK } from './commit.js';
import { copyTree, hardLink, isMountPoint, lstat, remove } from './files.js';
import { lockFolder } from './lock.js';
import { FILES, FOLDERS } from './stage.js';
import { workspaceOf } from './workspace.js';

/**
 * Replaces the folder `copy` by hard links to all that a change may replace. No change writes to these files.
 * @throws CoterieError COTERIE_E_INSTALL
 */
export function keepPackages(project: string, copy: string): void {
  whileLocked(project, (root, entries) => {
    const mounted = entries.find(
      (entry) => lstat(join(root, entry))?.isDirectory() && isMountPoint(join(root, entry)),
    );
    if (mounted !== undefined)
      throw new CoterieError(
        'COTERIE_E_INSTALL',
        `${join(root, mounted)} is a mount point, which cannot be put back`,
      );
    const draft = join(root, WORK, 'kept');
    linkEntries(root, draft, entries);
    remove(copy);
    renameSync(draft, copy);
  });
}

/** Puts back what {@link keepPackages} has kept, completely or not at all. The copy stays. */
export function restorePackages(project: string, copy: string): void {
  whileLocked(project, (root, entries) => {
    // Without this check, a missing copy would delete every entry.
    if (lstat(join(copy, 'package.json')) === undefined)
      throw new CoterieError('COTERIE_E_INSTALL', `the earlier packages are no longer in ${copy}`);
    const staged = join(root, WORK, 'kept');
    linkEntries(copy, staged, entries);
    commit(
      root,
      staged,
      entries.filter((entry) => lstat(join(root, entry)) ?? lstat(join(staged, entry))),
    );
  });
}

function whileLocked(project: string, work: (root: string, entries: readonly string[]) => void): void {
  const { root, packages } = workspaceOf(realpathSync(project));
  const names = [...FILES, ...FOLDERS, 'vendor'];
  const entries = packages.flatMap((folder) => names.map((name) => relative(root, join(folder, name))));
  const lock = lockFolder(root);
  try {
    settle(root);
    work(root, entries);
  } finally {
    // The project is complete without it, and the next change tries again.
    attempt(() => settle(root));
    closeSync(lock);
  }
}

function linkEntries(from: string, to: string, entries: readonly string[]): void {
  for (const entry of entries.filter((each) => lstat(join(from, each)))) {
    makeFolderSync(dirname(join(to, entry)));
    linkTree(join(from, entry), join(to, entry));
  }
}

function linkTree(from: string, to: string): void {
  const stats = lstat(from)!;
  if (!stats.isDirectory()) {
    if (!stats.isFile() || !hardLink(from, to)) copyTree(from, to);
    return;
  }
  mkdirSync(to);
  for (const name of readdirSync(from)) linkTree(join(from, name), join(to, name));
  chmodSync(to, stats.mode);
  // Only root may keep another user's ownership.
  attempt(() => lchownSync(to, stats.uid, stats.gid));
}
