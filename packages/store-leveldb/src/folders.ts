import { mkdir, open, readdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/** The folder in which a restore prepares its stores. While there is one, the stores beside it may be incomplete. */
export const STAGING = /^restore-\w+\.partial$/;

/** A handler for `catch` that ignores a missing file. */
export function ignoreMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}

export async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(ignoreMissing)) ?? [];
}

export async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path);
  await folder.sync();
}

/** Removes a folder with its contents, if it exists. */
export function discard(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true });
}

/** `mkdir -p` that survives a power loss. Returns the new folders, the outermost first. */
export async function makeFolders(path: string): Promise<string[]> {
  let parents: string[] = [];
  try {
    await mkdir(path, 0o700).catch(async (error: unknown) => {
      ignoreMissing(error);
      parents = await makeFolders(dirname(path));
      await mkdir(path, 0o700);
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return parents;
    throw error;
  }
  await syncFolder(dirname(path));
  return [...parents, path];
}
