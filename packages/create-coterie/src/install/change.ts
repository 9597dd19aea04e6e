import { appendFileSync, closeSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import { commit, settle } from './commit.js';
import { lockFolder } from './lock.js';
import { dropNpmOverrides, pinOwnPackages } from './own-packages.js';
import { PackageManager, type Verb } from './package-manager.js';
import { Stage } from './stage.js';
import { lockSystemLinks } from './system-links.js';
import { withTemporaryOverrides } from './temporary-overrides.js';
import { workspaceOf, type Workspace } from './workspace.js';

/** The installed copy of a project, before it replaces the original. */
export interface Candidate {
  readonly folder: string;
  /** Replaces the paths of the copy in a message by those of the project. */
  readonly unstaged: (text: string) => string;
}

export interface ChangeOptions {
  readonly ignoreScripts?: boolean | undefined;
  /** Throws to refuse the change. */
  readonly check?: ((candidate: Candidate) => void) | undefined;
}

/** Edits the copy of a workspace, and runs the package manager in it. */
type Edit<T> = (copy: Workspace, run: (verb: Verb, args?: readonly string[]) => void) => T;

/**
 * Changes the packages of a project, completely or not at all.
 * @param added the paths of the local packages that `edit` adds
 * @throws CoterieError COTERIE_E_INSTALL, COTERIE_E_PROJECT, or that of the check
 */
export function changeProject<T>(
  folder: string,
  options: ChangeOptions,
  edit: Edit<T>,
  added: readonly string[] = [],
): T {
  const project = realpathSync(folder);
  const { root } = workspaceOf(project);
  const lock = lockFolder(root);
  let stage: Stage | undefined;
  let advise: (() => string) | undefined;
  try {
    settle(root);
    const manager = new PackageManager(root);
    manager.refusePlugAndPlay();
    stage = new Stage(workspaceOf(project), added);
    stage.fill();
    const copy = stage.workspace;
    advise = () => manager.adviceOnBlockedScripts(copy);
    // Without this file, yarn would take the original for the root.
    if (manager.name === 'yarn') appendFileSync(join(copy.root, 'yarn.lock'), '');
    dropNpmOverrides(copy);
    const result = edit(copy, (verb, args = []) => {
      pinOwnPackages(copy, manager);
      if (manager.name === 'npm') lockSystemLinks(copy.root);
      withTemporaryOverrides(copy, manager, args, () => manager.run(copy, verb, args, { ...options, lock }));
    });
    stage.hideOldPackages();
    options.check?.({ folder: copy.project, unstaged: stage.unstaged.bind(stage) });
    stage.relocate();
    commit(root, copy.root, stage.changes());
    return result;
  } catch (cause) {
    const { message } = cause as Error;
    const code = cause instanceof CoterieError ? cause.code : 'COTERIE_E_INSTALL';
    const text = `${message}. Nothing has changed.${attempt(() => advise?.()) ?? ''}`;
    throw new CoterieError(code, stage?.unstaged(text) ?? text, { cause });
  } finally {
    try {
      settle(root);
    } catch (error) {
      // The project is complete without it, and the next change tries again.
      process.stderr.write(`warning: cannot clean up in ${root}: ${(error as Error).message}\n`);
    }
    closeSync(lock);
  }
}
