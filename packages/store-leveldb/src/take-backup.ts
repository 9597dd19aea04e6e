import { existsSync } from 'node:fs';
import { CsError, empty, raw } from '@coterie/sdk';
import {
  Connections,
  checkDaemonOptions,
  isAnswer,
  isBusy,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import { writeBackup } from './backup-file.js';
import { EMPTY_BACKUP } from './backup-format.js';
import { backupFailure } from './backup-failure.js';
import { CLUSTER_MAP, SERVICE, StoreRequest } from './wire.js';

export interface TakenBackup {
  readonly bytes: number;
  /**
   * The engines whose data the backup lacks, because the node keeps it only in memory. The entry `cluster.` stands for
   * the cluster map.
   */
  readonly omitted: readonly string[];
}

export function omissionNotice(omitted: readonly string[]): string {
  const engines = omitted.filter((name) => name !== CLUSTER_MAP);
  const parts = [
    ...(omitted.includes(CLUSTER_MAP) ? ['the cluster map, whose keys exist only in memory'] : []),
    ...(engines.length > 0 ? [`the engines that are not durable on this node: ${engines.join(', ')}`] : []),
  ];
  return `A backup omits ${parts.join(', and ')}`;
}

/** @throws CoterieError COTERIE_E_BACKUP, and COTERIE_E_CLIENT_* as `connect` of the SDK */
export async function takeBackup(file: string, options: DaemonOptions): Promise<TakenBackup> {
  const { signal, ...daemon } = checkDaemonOptions(options);
  if (!Buffer.isBuffer(file)) checkArgument('file', file, 'string');
  const mustBeNew = (): void => {
    if (existsSync(file)) throw backupFailure(`${file} exists already`);
  };
  mustBeNew();
  const connections = new Connections(daemon);
  try {
    const connection = await connections.connect(
      { service: SERVICE, requests: StoreRequest, plugin: '@coterie/store-leveldb' },
      signal,
    );
    const omissions = async (): Promise<string> =>
      Buffer.from(await connection.call(StoreRequest.omissions, empty, undefined, raw)).toString();
    await connection.call(StoreRequest.backup, empty, undefined, empty).catch(async (error: unknown) => {
      if (!isAnswer(error, CsError.FAILED_OPERATION)) throw error;
      throw backupFailure(`it would lack the state of ${(await omissions()) || 'an engine'}`);
    });
    const omitted = (await omissions()).split(' ').filter((name) => name !== '');
    return { bytes: await writeBackup(file, download(connection, omitted, signal), mustBeNew), omitted };
  } catch (error) {
    if (isBusy(error)) throw backupFailure('this node has no quorum, or not the latest state yet');
    if (error instanceof Error && 'syscall' in error) throw backupFailure(error.message);
    throw error;
  } finally {
    await connections.close();
  }
}

async function* download(
  connection: Connection,
  omitted: readonly string[],
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  let size = 0;
  for (let page; (page = await connection.call(StoreRequest.next, empty, undefined, raw)).length > 0;) {
    signal?.throwIfAborted();
    yield page;
    size += page.length;
  }
  if (size !== EMPTY_BACKUP) return;
  throw backupFailure(
    `the cluster has no durable state${omitted.length > 0 ? `. ${omissionNotice(omitted)}` : ''}`,
  );
}
