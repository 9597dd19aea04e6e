import { open, readdir, rm, stat, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing } from './folders.js';

export const LOG = /^\d+\.log$/;
export const DATA = /^\d+\.(log|ldb)$/;
export const METADATA = /^(CURRENT|MANIFEST-\d+)$/;

/** What LevelDB needs for its small files when it opens a database. */
const RESERVE_BYTES = 32 * 1024;

/**
 * Throws the I/O error that LevelDB would meet, before LevelDB changes a file. It would skip a log that it cannot read,
 * and then delete it.
 */
export async function checkUsable(path: string): Promise<void> {
  const trial = join(path, 'WRITE-TEST');
  try {
    await writeFile(trial, Buffer.alloc(RESERVE_BYTES), { flush: true });
  } finally {
    await rm(trial, { force: true }).catch(() => undefined);
  }
  // Opening turns the logs into tables.
  const needed = RESERVE_BYTES + (await bytesOf(path, LOG));
  if ((await freeBytes(path)) < needed) throw new Error(`ENOSPC: it needs ${needed} free bytes on the disk`);
  await checkReadable(path, LOG);
}

/**
 * Opens the files of a database, and reads those that match `fully`. Not LOCK: closing it would release this process's
 * lock.
 */
export async function checkReadable(path: string, fully = /./): Promise<void> {
  const buffer = Buffer.allocUnsafe(1024 * 1024);
  for (const name of await readdir(path)) {
    if (!DATA.test(name) && !METADATA.test(name)) continue;
    await using file = await open(join(path, name)).catch(ignoreMissing);
    if (file !== undefined && fully.test(name)) while ((await file.read(buffer)).bytesRead > 0);
  }
}

export async function bytesOf(path: string, files: RegExp): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(path))
    if (files.test(name)) bytes += (await stat(join(path, name)).catch(ignoreMissing))?.size ?? 0;
  return bytes;
}

/** Infinity: the file system does not tell. */
export async function freeBytes(path: string): Promise<number> {
  const disk = await statfs(path).catch(() => undefined);
  if (disk === undefined || disk.blocks === 0) return Infinity;
  return disk.bsize * (process.geteuid?.() === 0 ? disk.bfree : disk.bavail);
}
