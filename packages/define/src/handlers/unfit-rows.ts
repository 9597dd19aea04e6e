/*
 * The entries of a scan. Their values are whether the row was unfit before the scan's schema, and why it is unfit.
 */
import { indexPrefix, type CatalogTable } from '../definition/catalog.js';
import { baselineOf, type Scan } from '../definition/scans.js';
import { decodeKey, decodeParts, encodePart, skipParts } from '../storage/keys.js';
import { firstWith, pairsWith, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { entryValues, setEntry } from './derived-entries.js';

const MAX_REASON_CHARS = 200;
const NEW = encodePart(false);
const OLDER = encodePart(true);

export interface ListedRow {
  readonly key: unknown;
  readonly reason: string;
  readonly isOlder: boolean;
}

export function listUnfit(writes: WriteSet, scan: Scan, key: string, reason: string, isOlder: boolean): void {
  setEntry(writes, scan, key, encodePart(isOlder) + encodePart(reason.slice(0, MAX_REASON_CHARS)));
}

/** Whether the row did not fit the previous schema either. */
export function isOlderFault(
  keyspace: Keyspace,
  table: CatalogTable,
  scan: Scan | undefined,
  key: string,
): boolean {
  if (scan !== undefined && entryValues(keyspace, scan, key)?.startsWith(OLDER) === true) return true;
  const baseline = baselineOf(table);
  return (
    baseline !== undefined && baseline.id !== scan?.id && entryValues(keyspace, baseline, key) !== undefined
  );
}

export function hasEntries(keyspace: Keyspace, { id }: Scan): boolean {
  return firstWith(keyspace, indexPrefix(id)) !== undefined;
}

/** Whether the scan lists a row that did fit the previous schema. */
export function hasNewFaults(keyspace: Keyspace, { id, hasUnfit }: Scan): boolean {
  return hasUnfit === true && firstWith(keyspace, indexPrefix(id) + NEW) !== undefined;
}

/** The listed rows, beginning with the new faults, and ordered by their reasons. */
export function unfitRows(keyspace: Keyspace, { id }: Scan): ListedRow[] {
  const prefix = indexPrefix(id);
  return Array.from(pairsWith(keyspace, prefix), ([entry]) => {
    const keyAt = skipParts(entry, prefix.length, 2);
    const [isOlder, reason] = decodeParts(entry.slice(prefix.length, keyAt)) as [boolean, string];
    return { key: decodeKey(entry.slice(keyAt)), reason, isOlder };
  });
}
