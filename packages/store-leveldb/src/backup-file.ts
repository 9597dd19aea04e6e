import { createHash } from 'node:crypto';
import { open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { StoreRecord } from '@coterie/sdk';
import { HASH, Kind } from './backup-format.js';
import { BackupReader } from './backup-reader.js';
import { backupFailure } from './backup-failure.js';
import { syncFolder } from './folders.js';
import { keyText } from './format.js';

const PAGE_BYTES = 256 * 1024;

/** The same bytes in pieces of one size, each of which is little work for a turn of the event loop. */
export function* pagesOf(parts: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  let page = new Uint8Array(PAGE_BYTES);
  let size = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      const piece = part.subarray(at, at + PAGE_BYTES - size);
      page.set(piece, size);
      size += piece.length;
      at += piece.length;
      if (size < PAGE_BYTES) continue;
      yield page;
      page = new Uint8Array(PAGE_BYTES);
      size = 0;
    }
  }
  if (size > 0) yield page.subarray(0, size);
}

/**
 * Replaces a file atomically by these pages and their hash. Returns its size in bytes.
 * @param beforeRename may throw to prevent the replacement
 */
export async function writeBackup(
  path: string,
  pages: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  beforeRename?: () => void,
): Promise<number> {
  const partial = `${path}.partial`;
  await rm(partial, { force: true });
  await using file = await open(partial, 'wx', 0o600);
  // A second backup to the same path takes the partial file for a leftover, and replaces it with its own.
  const isOwn = async (): Promise<boolean> => (await file.stat()).ino === (await stat(partial)).ino;
  try {
    const hash = createHash(HASH);
    for await (const page of pages) {
      hash.update(page);
      await file.appendFile(page);
    }
    await file.appendFile(hash.digest());
    await file.sync();
    beforeRename?.();
    if (!(await isOwn())) throw backupFailure(`another process is writing ${path}`);
    await rename(partial, path);
    await syncFolder(dirname(partial));
    return (await file.stat()).size;
  } catch (error) {
    await isOwn()
      .then((own) => (own ? rm(partial) : undefined))
      .catch(() => undefined);
    throw error;
  }
}

/** Reads and checks a whole backup. @throws RangeError with what is wrong */
export async function readBackup(stream: AsyncIterable<Buffer>): Promise<Map<string, StoreRecord[]>> {
  const reader = new BackupReader(stream);
  const stores = new Map<string, StoreRecord[]>();
  let records: StoreRecord[] | undefined;
  for await (const { kind, keySize, valueSize } of reader.frames()) {
    const key = keyText(await reader.take(keySize));
    const value = await reader.take(valueSize);
    // The name of an engine becomes the name of a file.
    if (kind === Kind.store && /^[a-z][a-z0-9-]{1,39}$/.test(key)) stores.set(key, (records = []));
    else if (kind === Kind.record && records !== undefined) records.push([key, value]);
    else throw new RangeError('it is damaged');
  }
  return stores;
}
