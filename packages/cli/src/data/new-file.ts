import { existsSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { interruption } from '@coterie/cli-kit';
import { usage } from '../engines/defined-engine.js';
import { failing } from './files.js';

export function refuseExisting(path: string): void {
  if (existsSync(path)) throw usage(`${path} exists already`);
}

/**
 * Creates a file that appears only when it is whole, and that only its owner may read.
 * @param fill writes the contents, and returns undefined if it was interrupted
 */
export async function writeNewFile<T>(
  path: string,
  fill: (
    write: (data: string | Uint8Array) => Promise<void>,
    interrupted: AbortSignal,
  ) => Promise<T | undefined>,
): Promise<T> {
  refuseExisting(path);
  const partial = `${path}.partial`;
  const fail = failing('write', path);
  const interrupted = interruption();
  await rm(partial, { force: true }).catch(fail);
  await using file = await open(partial, 'wx', 0o600).catch(fail);
  try {
    const result = await fill((data) => file.appendFile(data).catch(fail), interrupted);
    if (result === undefined) throw usage(`interrupted: ${path} was not written`);
    await file.sync().catch(fail);
    await rename(partial, path).catch(fail);
    return result;
  } finally {
    await rm(partial, { force: true });
  }
}
