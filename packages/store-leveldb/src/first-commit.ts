import { mkdir, rename, rm } from 'node:fs/promises';
import type { Changes } from './changes.js';
import { Database } from './database.js';
import type { Seal } from './format.js';

/**
 * Creates a database with a large first commit, as a node that joins needs. One batch would take three copies of it in memory. So
 * the slices go into another folder, whose renaming makes them atomic. The caller has to make that name durable.
 */
export async function createWith(path: string, changes: Changes, seal: () => Seal): Promise<void> {
  const staging = `${path}.new`;
  const discard = (): Promise<void> => rm(staging, { recursive: true, force: true });
  await discard();
  await mkdir(staging, 0o700);
  try {
    const database = await Database.open(staging, true);
    try {
      for (const slice of changes.slices()) await database.write([slice], seal, false);
    } finally {
      await database.close();
    }
    await rename(staging, path);
  } finally {
    await discard();
  }
}
