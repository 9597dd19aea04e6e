import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, readdirSync } from 'node:fs';
import { promisify } from 'node:util';
import { CoterieError, type StoreRecord } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/internal';
import { HASH, parseBackup } from './backup-format.js';
import './errors.js';
import { LevelStore } from './level-store.js';

/** By the name of the engine, the number of its records. */
export type Restored = Record<string, number>;

/**
 * Fills an empty state folder from a backup, after it has checked the whole file.
 * @throws CoterieError COTERIE_E_RESTORE, COTERIE_E_STATE_WRITE
 */
export async function restore(file: string, folder: string): Promise<Restored> {
  const stores = read(file);
  try {
    makeFolderSync(folder, 0o700);
  } catch (cause) {
    throw new CoterieError('COTERIE_E_RESTORE', `cannot make ${folder}: ${(cause as Error).message}`, {
      cause,
    });
  }
  // What a node remembers of its later life would outrank the backup.
  if (readdirSync(folder).some((name) => name !== 'lost+found'))
    throw new CoterieError('COTERIE_E_RESTORE', `${folder} is not empty`);
  const restored: Restored = {};
  // The node writes the mark of the store when it has taken the store over.
  const storage = { read: () => undefined, save: () => Promise.resolve() };
  for (const [name, records] of stores) {
    const store = new LevelStore({ folder, name, storage, log: { warn: () => undefined } });
    const batch = store.batch();
    for (const [key, value] of records) batch.put(key, value);
    await promisify(batch.commit)().finally(() => store.close());
    restored[name] = records.length;
  }
  return restored;
}

function read(path: string): Map<string, StoreRecord[]> {
  let file: number | undefined;
  try {
    return verified((file = openSync(path, 'r')));
  } catch (cause) {
    const message = `cannot restore ${path}: ${(cause as Error).message}`;
    throw new CoterieError('COTERIE_E_RESTORE', message, { cause });
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function verified(file: number): Map<string, StoreRecord[]> {
  const hash = createHash(HASH);
  let left = fstatSync(file).size;
  const take = (size: number): Buffer => {
    if (size > left) throw new Error('it is cut short or damaged');
    const bytes = Buffer.allocUnsafe(size);
    if (size > 0 && readSync(file, bytes) !== size) throw new Error('it is cut short');
    left -= size;
    return bytes;
  };
  const stores = parseBackup((size) => {
    const bytes = take(size);
    hash.update(bytes);
    return bytes;
  });
  const digest = hash.digest();
  if (left !== digest.length || !digest.equals(take(left))) throw new Error('its checksum is wrong');
  return stores;
}
