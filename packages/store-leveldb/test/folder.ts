import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FileStorage } from '@coterie/platform';
import type { DurableStore, StoreContents } from '@coterie/sdk';
import { backupParts } from '../dist/backup-format.js';
import { LevelStore } from '../dist/level-store.js';

/** Returns a function that makes folders, which end with their test. */
export function temporaryFolders(): () => string {
  const made: string[] = [];
  afterEach(() => made.splice(0).forEach((folder) => rmSync(folder, { recursive: true })));
  return () => made[made.push(mkdtempSync(join(tmpdir(), 'coterie-store-'))) - 1]!;
}

export function storeIn(folder: string, warnings: string[] = [], lockWait = 5000): LevelStore {
  const log = { warn: (line: string) => void warnings.push(line) };
  return new LevelStore({ folder, name: 'rows', storage: new FileStorage(folder), log, lockWait });
}

export function commit(
  store: DurableStore,
  changes: Record<string, string | undefined>,
  whole = false,
): Promise<void> {
  const batch = store.batch(whole);
  for (const [key, value] of Object.entries(changes)) {
    if (value === undefined) batch.delete(key);
    else batch.put(key, Buffer.from(value));
  }
  return promisify(batch.commit)();
}

/** One life of a store. Returns what it has found. */
export async function life(
  folder: string,
  ...commits: Record<string, string | undefined>[]
): Promise<{ records: [string, string][]; damage: StoreContents['damage'] }> {
  const store = storeIn(folder);
  const { records, damage } = await store.load();
  for (const changes of commits) await commit(store, changes);
  await store.close();
  return { records: records.map(([key, value]) => [key, Buffer.from(value).toString()]), damage };
}

export function backupOf(name: string, records: Record<string, string>): Buffer {
  const stored = Object.entries(records).map(([key, value]) => [key, Buffer.from(value)] as const);
  const body = Buffer.concat([...backupParts(new Map([[name, stored]]))]);
  return Buffer.concat([body, createHash('sha256').update(body).digest()]);
}

/** Mounts 1 MiB on the folder. */
export async function onSmallDisk(folder: string, use: (folder: string) => Promise<void>): Promise<void> {
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder]);
  await use(folder).finally(() => execFileSync('umount', ['--lazy', folder]));
}

export const NOBODY = 65534;

/** Permissions do not bind root. */
export async function asNobody(act: () => Promise<void>): Promise<void> {
  process.seteuid!(NOBODY);
  await act().finally(() => process.seteuid!(0));
}
