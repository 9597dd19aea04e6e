import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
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
  const key = randomBytes(size);
  try {
    makeFolderSync(dirname(file));
    writeFileSync(file, key, { flag: 'wx', mode: 0o400, flush: true });
  } catch (cause) {
    const { code, syscall, message } = cause as NodeJS.ErrnoException;
    if (syscall === 'open' && code === 'EEXIST')
      throw new CoterieError('COTERIE_E_KEY_EXISTS', `${file} already exists`, { cause });
    // Only these calls fail after the file has been created. An earlier failure may concern somebody else's key.
    if (syscall === 'write' || syscall === 'fsync') rmSync(file, { force: true });
    throw new CoterieError('COTERIE_E_KEY_WRITE', `cannot write the key to ${file}: ${message}`, { cause });
  } finally {
    key.fill(0);
  }
}
