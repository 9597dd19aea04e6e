import { randomBytes } from 'node:crypto';
import { closeSync, fsyncSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/internal';
import './errors.js';

/** The size in bytes of a key, as in corosync-keygen. */
export const KEY_SIZE = 256;

/**
 * Writes a new key for the nodes of a cluster, which only its owner can read. Creates the folder if it is missing.
 * @throws CoterieError COTERIE_E_KEY_EXISTS or COTERIE_E_KEY_WRITE. No new file exists then
 */
export function writeKey(file: string, size = KEY_SIZE): void {
  const descriptor = create(file);
  const key = randomBytes(size);
  try {
    writeFileSync(descriptor, key);
    fsyncSync(descriptor);
  } catch (error) {
    rmSync(file, { force: true });
    throw refused(file, error);
  } finally {
    key.fill(0);
    closeSync(descriptor);
  }
}

function create(file: string): number {
  try {
    makeFolderSync(dirname(file));
  } catch (error) {
    throw refused(file, error);
  }
  try {
    return openSync(file, 'wx', 0o400);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') throw refused(file, cause);
    throw new CoterieError('COTERIE_E_KEY_EXISTS', `${file} already exists`, { cause });
  }
}

function refused(file: string, cause: unknown): CoterieError {
  const { message } = cause as Error;
  return new CoterieError('COTERIE_E_KEY_WRITE', `cannot write the key to ${file}: ${message}`, { cause });
}
