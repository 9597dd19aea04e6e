import { Origin, type EpochConfig, type EpochId, type StateVersion } from '../dist/replication/epoch.js';
import { EMPTY_LOG, type LogSummary } from '../dist/replication/log-summary.js';
import type { Report } from '../dist/replication/report.js';

export const RING = { representative: 1, sequence: 9 };

export function idOf(epoch: number, founded: number = 100): EpochId {
  return { founded, nonce: 0, generation: 0, epoch };
}

export function versionOf(id: EpochId, origin: number = Origin.memory, position: number = 0): StateVersion {
  return { id, origin, position };
}

/** The report of an empty member of nodes 1 to 3, apart from these parts. */
export function reportOf(parts: Partial<Report> = {}): Report {
  const empty = { flags: 0, saved: 0, wall: 0, version: [], config: [] };
  return { ring: RING, incarnation: 1, listed: [1, 2, 3], ...empty, ...parts };
}

/** The report of a member that has the state of this configuration's epoch in memory. */
export function holderOf(config: EpochConfig, flags: number = 0, parts: Partial<Report> = {}): Report {
  return reportOf({ flags, version: [versionOf(config.id)], config: [config], ...parts });
}

/** A log with so many writes on one ring, of which the first `acknowledged` are known to be so. */
export function logOf(writes: number, acknowledged: number = writes, ring: number = 5): LogSummary {
  const lastWrite = { ring, index: writes, nonce: 0 };
  return { ...EMPTY_LOG, lastWrite, commit: { ...lastWrite, index: acknowledged }, rings: [lastWrite] };
}
