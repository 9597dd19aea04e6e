import { join } from 'node:path';
import { reportProblem, value, type Database, type DatabaseValue } from '@coterie/sdk';
import type { EngineArchive } from './engine-archive.js';

const KEYS = 'runtime.archive.';
const MAX_LAG_MS = 10_000;

export interface ArchiveState {
  readonly folder: string;
  readonly bytes: number;
  /** Whether files that were not yet due to expire have been deleted for lack of space. */
  readonly isLimited: boolean;
  readonly lagMs: number;
  readonly error: string | undefined;
  readonly engines: ReadonlyMap<string, Pick<EngineArchive, 'since' | 'completeSince'>>;
  /** The folders of other histories, relative to the archive. */
  readonly foreign: readonly string[];
}

/** Publishes the state of the archive for `coterie status` and the metrics. */
export function report(database: Database, state: ArchiveState): void {
  const { folder, lagMs, error = 'its folder does not answer', foreign } = state;
  const keys = new Map<string, DatabaseValue>();
  if (state.engines.size > 0) {
    keys.set(`${KEYS}folder`, value.string(folder));
    keys.set(`${KEYS}bytes`, value.u64(BigInt(state.bytes)));
    keys.set(`${KEYS}limited`, value.u8(Number(state.isLimited)));
    // A commit normally waits for up to a second.
    keys.set(`${KEYS}lag_seconds`, value.u32(Math.floor(lagMs / 1000)));
  }
  for (const [engine, { since, completeSince }] of state.engines) {
    if (since === undefined) continue;
    keys.set(`${KEYS}since.${engine}`, value.u64(BigInt(since)));
    if (completeSince !== undefined && completeSince > since)
      keys.set(`${KEYS}gap_end.${engine}`, value.u64(BigInt(completeSince)));
  }
  for (const key of database.keys(KEYS)) if (!keys.has(key)) database.delete(key);
  for (const [key, each] of keys) database.set(key, each);

  const lag = {
    what: `The archive has not been written for more than ${MAX_LAG_MS / 1000} seconds: ${error}.`,
    hint: `Check the folder ${folder}. Writes continue meanwhile, and the node catches up by itself.`,
  };
  reportProblem(database, 'store', 'archive_lag', lagMs > MAX_LAG_MS ? lag : undefined);
  const other = {
    what: `The archive holds data of another history, which never expires: ${foreign.map((each) => join(folder, each)).join(', ')}.`,
    hint: 'The cluster has begun again without that data, so this may be its last copy. Restore it, move it away, or delete it.',
  };
  reportProblem(database, 'store', 'archive_history', foreign.length > 0 ? other : undefined);
}
