import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chown, lchown, mkdir, readdir, rename, rmdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { CoterieError, type StoreRecord } from '@coterie/sdk';
import { readBackup } from './backup-file.js';
import './errors.js';
import { STAGING, discard, makeFolders, syncFolder } from './folders.js';
import { LevelStore } from './level-store.js';

/** By the name of the engine, the number of its records. */
export type Restored = Record<string, number>;

export interface RestoreOptions {
  /**
   * Who gets the folder and the files. Default for root: the owner of the folder, or of its parent if it is missing.
   */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
}

type Stores = Map<string, StoreRecord[]>;

/** A store that no node has taken over. */
const RESTORED = /^[a-z0-9-]+\.store$/;

/**
 * Fills an empty state folder from backups of different engines, after it has checked all of them. A node loads either
 * all of the result or nothing, and a restore that was killed can be repeated.
 * @param files paths, also of pipes; `-` is the standard input
 * @throws CoterieError COTERIE_E_RESTORE, COTERIE_E_STATE_WRITE
 */
export async function restore(
  files: string | readonly string[],
  folder: string,
  { owner }: RestoreOptions = {},
): Promise<Restored> {
  const stores = await readAll([files].flat());
  let made: string[] = [];
  try {
    made = await makeFolders(resolve(folder));
    const leftovers = await leftoversIn(folder);
    if (process.geteuid?.() === 0) owner ??= await stat(made[0] === undefined ? folder : dirname(made[0]));
    if (owner) for (const path of [...made, folder]) await chown(path, owner.uid, owner.gid);
    await install(stores, folder, leftovers, owner);
  } catch (cause) {
    for (const path of made.reverse()) await rmdir(path).catch(() => undefined);
    throw cause instanceof CoterieError ? cause : failure(`into ${folder}`, cause);
  }
  return Object.fromEntries([...stores].map(([name, records]) => [name, records.length]));
}

async function readAll(files: readonly string[]): Promise<Stores> {
  const stores: Stores = new Map();
  for (const file of files) {
    try {
      for (const [name, records] of await readBackup(file === '-' ? process.stdin : createReadStream(file))) {
        if (stores.has(name)) throw new Error(`an earlier file has the state of ${name}, too`);
        stores.set(name, records);
      }
    } catch (cause) {
      throw failure(file === '-' ? 'the standard input' : file, cause);
    }
  }
  return stores;
}

/** What an interrupted restore has left. Nothing else may be there: what a node remembers would outrank the backup. */
async function leftoversIn(folder: string): Promise<string[]> {
  const names = (await readdir(folder)).filter((name) => name !== 'lost+found');
  const interrupted = names.some((name) => STAGING.test(name));
  if (names.every((name) => STAGING.test(name) || (interrupted && RESTORED.test(name)))) return names;
  throw new CoterieError('COTERIE_E_RESTORE', `${folder} is not empty`);
}

/** A mount point cannot be replaced by a rename. So the removal of the staging folder is the commit. */
async function install(
  stores: Stores,
  folder: string,
  leftovers: readonly string[],
  owner: RestoreOptions['owner'],
): Promise<void> {
  const staging = join(folder, `restore-${randomBytes(4).toString('hex')}.partial`);
  const moved: string[] = [];
  await mkdir(staging, 0o700);
  await syncFolder(folder);
  for (const name of leftovers) await discard(join(folder, name));
  try {
    for (const [name, records] of stores) await writeStore(staging, name, records);
    for (const name of await readdir(staging, { recursive: true }))
      if (owner) await lchown(join(staging, name), owner.uid, owner.gid);
    for (const name of stores.keys()) {
      const from = join(staging, `${name}.store`);
      const to = join(folder, `${name}.store`);
      await syncFolder(from);
      await rename(from, to);
      moved.push(to);
    }
    await syncFolder(folder);
  } catch (error) {
    for (const path of [...moved, staging]) await discard(path);
    throw error;
  }
  await rmdir(staging);
  await syncFolder(folder);
}

async function writeStore(folder: string, name: string, records: readonly StoreRecord[]): Promise<void> {
  // The node writes the mark of the store when it has taken the store over.
  const storage = { read: () => undefined, save: () => Promise.resolve() };
  const store = new LevelStore({ folder, name, storage, log: { warn: () => undefined } });
  await store.load();
  const batch = store.batch();
  for (const [key, value] of records) batch.put(key, value);
  await promisify(batch.commit)().finally(() => store.close());
}

function failure(what: string, cause: unknown): CoterieError {
  return new CoterieError('COTERIE_E_RESTORE', `cannot restore ${what}: ${(cause as Error).message}`, {
    cause,
  });
}
