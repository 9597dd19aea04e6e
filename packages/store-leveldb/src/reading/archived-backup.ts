import { existsSync } from 'node:fs';
import type { StoreRecord } from '@coterie/sdk';
import { backupFailure } from '../backup-failure.js';
import { pagesOf, writeBackup } from '../backup-file.js';
import { backupParts } from '../backup-format.js';
import { LATEST, momentOf, momentText } from './moments.js';
import { ArchiveReader, type ReaderOptions } from './reader.js';

/**
 * Writes a backup of all archived engines as they were at a time. Returns its size, and the engines that it lacks.
 * @param options `remark` also receives the moment that was used for each engine
 * @throws CoterieError COTERIE_E_BACKUP, and COTERIE_E_CLIENT_* as `connect` of the SDK
 */
export async function writeArchivedBackup(
  file: string,
  at: string,
  options: ReaderOptions,
): Promise<{ bytes: number; omitted: string[] }> {
  const mustBeNew = (): void => {
    if (existsSync(file)) throw backupFailure(`${file} exists already`);
  };
  const { remark } = options;
  try {
    mustBeNew();
    const moment = momentOf(at);
    const reader = await ArchiveReader.open(options);
    if (moment !== LATEST) remark(`Reading the archive at ${momentText(moment)}.`);
    const stores = new Map<string, StoreRecord[]>();
    const omitted = new Set(reader.excluded);
    for (const engine of reader.engines) {
      const state = await reader.stateAt(engine, moment);
      if (state === undefined) {
        omitted.add(engine);
        continue;
      }
      stores.set(engine, state.records);
      omitted.delete(engine);
      remark(
        state.isExact
          ? `The last write to ${engine} was at ${momentText(state.time)}.`
          : `${engine} has no log, so it has the state of its backup from ${momentText(state.time)}.`,
      );
    }
    if (stores.size === 0) throw new RangeError('the archive has no engine that existed at that time');
    if (omitted.size > 0)
      remark(
        `The backup omits the engines that did not exist then, or are not archived: ${[...omitted].join(', ')}.`,
      );
    return { bytes: await writeBackup(file, pagesOf(backupParts(stores)), mustBeNew), omitted: [...omitted] };
  } catch (cause) {
    const isExplained = cause instanceof RangeError || (cause instanceof Error && 'syscall' in cause);
    throw isExplained ? backupFailure(cause.message, { cause }) : cause;
  }
}
