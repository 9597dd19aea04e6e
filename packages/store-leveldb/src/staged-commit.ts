/*
 * A commit of most of a state, as a node that joins needs it. One batch would take three copies of it in memory. So the
 * slices go into another folder, whose renaming makes them atomic.
 */
import { existsSync, renameSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemMemory } from '@coterie/sdk/host';
import type { Changes } from './changes.js';
import { Database, LOST, type Change } from './database.js';
import { discard, syncFolder } from './folders.js';
import { keyText, type Seal } from './format.js';
import { Corruption } from './level-errors.js';
import { MEMTABLE_BYTES } from './memtables.js';

/** Creates a database with its first commit. The caller has to make its name durable. */
export function createWith(path: string, changes: Changes, seal: () => Seal): Promise<void> {
  return staged(path, changes.slices(), seal, (staging) => rename(staging, path));
}

/**
 * Replaces a database by a changed copy. It is closed when this has succeeded.
 * @param whole whether the copy has only the changes
 */
export async function replaceWith(
  path: string,
  former: Database,
  changes: Changes,
  seal: () => Seal,
  whole: boolean,
): Promise<void> {
  async function* slices(): AsyncGenerator<Change[], void> {
    yield* changes.slices();
    if (whole) return;
    const changed = changes.keys();
    for await (const slice of former.slices()) yield slice.filter(([key]) => !changed.has(keyText(key)));
  }
  await discard(`${path}.old`);
  await staged(path, slices(), seal, async (staging) => {
    if (!former.intact()) throw new Corruption(LOST);
    await former.close();
    renameSync(path, `${path}.old`);
    try {
      renameSync(staging, path);
    } finally {
      undoInterruptedReplacement(path);
    }
  });
  await syncFolder(dirname(path));
  await discard(`${path}.old`);
}

/** Between its two renames, a replacement was not committed yet. */
export function undoInterruptedReplacement(path: string): void {
  if (!existsSync(path) && existsSync(`${path}.old`)) renameSync(`${path}.old`, path);
}

/** Call it only while the database is open, which shows that no other process writes these folders. */
export async function discardLeftovers(path: string): Promise<void> {
  for (const suffix of ['old', 'new']) await discard(`${path}.${suffix}`);
}

async function staged(
  path: string,
  slices: Iterable<Change[]> | AsyncIterable<Change[]>,
  seal: () => Seal,
  install: (staging: string) => Promise<void>,
): Promise<void> {
  const staging = `${path}.new`;
  await discard(staging);
  await mkdir(staging, 0o700);
  try {
    // Two memtables are full at a time, while a node that has received a state is at its peak.
    const database = await Database.open(
      staging,
      true,
      Math.min(MEMTABLE_BYTES, Math.floor(systemMemory().processBytes / 256)),
    );
    try {
      // The seal has the least key. With each slice, it would make all tables overlap, and LevelDB would merge them.
      for await (const slice of slices) await database.writeSlice(slice);
      await database.writeSlice([], seal());
    } finally {
      await database.close();
    }
    await install(staging);
  } finally {
    await discard(staging);
  }
}
