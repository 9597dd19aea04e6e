import type { StoreRecord } from '@coterie/sdk';
import type { TableSnapshot } from '@coterie/sdk/define';
import { ArchiveReader, LATEST, momentOf, momentText } from '@coterie/store-leveldb/internal';
import { usage } from '../engines/defined-engine.js';
import { refusal, remark } from './flags.js';

/** Returns the tables of an engine as they were at a time, under their stored names, and prints the moment. */
export async function snapshotsAt(
  engine: string,
  at: string,
  folder: string | undefined,
  runDir: () => string,
): Promise<TableSnapshot[]> {
  const read = async () => {
    const moment = momentOf(at);
    const reader = await ArchiveReader.open({ folder, runDir, engine, remark });
    return { moment, state: await reader.stateAt(engine, moment) };
  };
  const { moment, state } = await read().catch(refusal);
  const when = moment === LATEST ? 'the end of the archive' : momentText(moment);
  if (state === undefined) throw usage(`${engine} did not exist at ${when}, or was no longer archived`);
  if (!state.isExact) throw usage(`the archive has no log of ${engine}, which may have no tables`);
  remark(
    `These are the rows as they were stored at ${when}. The last write was at ${momentText(state.time)}.`,
  );
  return snapshotsOf(state.records);
}

/** Without a node, a misspelt name, or one that only the code uses, would pass for a table without changes. */
export async function demandTable(
  reader: Pick<ArchiveReader, 'stateAt'>,
  engine: string,
  table: string,
): Promise<void> {
  const state = await reader.stateAt(engine, LATEST);
  const names = (await snapshotsOf(state?.records ?? [])).map(({ name }) => name);
  if (!names.includes(table)) throw usage(`no table is stored as "${table}", only as ${names.join(', ')}`);
}

async function snapshotsOf(records: readonly StoreRecord[]): Promise<TableSnapshot[]> {
  const { snapshotOfEntries } = await import('@coterie/sdk/define');
  return snapshotOfEntries(async function* () {
    // The last record is the head of the backup.
    for (const [, entry] of records.slice(0, -1)) yield entry;
  });
}
