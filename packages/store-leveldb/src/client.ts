import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CoterieError, empty, raw } from '@coterie/sdk';
import { Connections, isBusy, type Connection, type DaemonOptions } from '@coterie/sdk/client';
import { EMPTY_BACKUP, HASH } from './backup-format.js';
import './errors.js';
import { SERVICE, StoreRequest } from './wire.js';

/**
 * Writes the durable state of all engines to a new file, while the cluster works. Returns its size in bytes. `coterie restore`
 * reads it.
 * @throws CoterieError COTERIE_E_BACKUP, and COTERIE_E_CLIENT_* as `connect` of the SDK
 */
export async function backup(file: string, { signal, ...daemon }: DaemonOptions = {}): Promise<number> {
  if (existsSync(file)) throw failure(`${file} exists already`);
  const connections = new Connections(daemon);
  // An interrupted backup must not look like a whole one.
  const partial = `${file}.partial`;
  try {
    const connection = await connections.connect({ service: SERVICE, requests: StoreRequest }, signal);
    await connection.call(StoreRequest.backup, empty, undefined, empty);
    await rm(partial, { force: true });
    const size = await download(connection, partial, signal);
    await rename(partial, file);
    await using folder = await open(dirname(file));
    await folder.sync();
    return size;
  } catch (error) {
    await rm(partial, { force: true }).catch(() => undefined);
    if (isBusy(error)) throw failure('this node has no quorum, or not the latest state yet');
    if (error instanceof Error && 'syscall' in error) throw failure(error.message);
    throw error;
  } finally {
    await connections.close();
  }
}

async function download(connection: Connection, path: string, signal?: AbortSignal): Promise<number> {
  await using file = await open(path, 'wx', 0o600);
  const hash = createHash(HASH);
  let size = 0;
  for (let page; (page = await connection.call(StoreRequest.next, empty, undefined, raw)).length > 0;) {
    signal?.throwIfAborted();
    hash.update(page);
    await file.appendFile(page);
    size += page.length;
  }
  if (size === EMPTY_BACKUP) throw failure('the cluster has no durable state');
  const digest = hash.digest();
  await file.appendFile(digest);
  await file.sync();
  return size + digest.length;
}

function failure(why: string): CoterieError {
  return new CoterieError('COTERIE_E_BACKUP', `no backup: ${why}`);
}
