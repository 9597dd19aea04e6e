import { mkdirSync, statSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/*
 * `mkdir -p`. The option `recursive` of Node.js never returns where mkdir fails with ENOENT although the parent exists,
 * as in /proc or in a deleted working directory. These functions try each folder at most twice.
 */

/**
 * Creates a folder and any missing parent folders.
 * @throws the error from `node:fs` if a folder cannot be created
 */
export function makeFolderSync(path: string, mode?: number): void {
  const make = (): void => {
    try {
      mkdirSync(path, mode);
    } catch (error) {
      if (isMissing(error) || !statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw error;
    }
  };
  try {
    make();
  } catch (error) {
    if (!isMissing(error) || dirname(path) === path) throw error;
    makeFolderSync(dirname(path), mode);
    make();
  }
}

/** {@link makeFolderSync} for callers that must not wait for a disk. */
export async function makeFolder(path: string, mode?: number): Promise<void> {
  const make = (): Promise<unknown> =>
    mkdir(path, mode).catch(async (error: unknown) => {
      if (isMissing(error) || !(await stat(path).catch(() => undefined))?.isDirectory()) throw error;
    });
  try {
    await make();
  } catch (error) {
    if (!isMissing(error) || dirname(path) === path) throw error;
    await makeFolder(dirname(path), mode);
    await make();
  }
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT';
}
