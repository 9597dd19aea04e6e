/*
 * The entries of a scan. Their values are whether the row was unfit before the scan's schema, and why it is unfit.
 */
import { indexPrefix } from '../definition/catalog.js';
import type { Scan } from '../definition/scans.js';
import { decodeKey, decodeParts, encodePart, skipParts } from '../storage/keys.js';
import { firstWith, pairsWith, prefixEnd, successor, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { entryValues, pendingPrefix, setEntry } from './derived-entries.js';

export const MAX_REASON_CHARS = 200;
/** With more doubtful rows than this, it takes too long to collect them in each transaction. */
const MAX_DOUBTFUL = 1000;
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

export function isListedAsOlder(keyspace: Keyspace, scan: Scan, key: string): boolean {
  return entryValues(keyspace, scan, key)?.startsWith(OLDER) === true;
}

export function isListedFor(keyspace: Keyspace, scan: Scan, key: string, reason: string): boolean {
  return entryValues(keyspace, scan, key)?.endsWith(encodePart(reason)) === true;
}

export function hasEntries(keyspace: Keyspace, { id }: Scan): boolean {
  return firstWith(keyspace, indexPrefix(id)) !== undefined;
}

/** Whether the scan lists a row that did fit the previous schema. */
export function hasNewFaults(keyspace: Keyspace, { id, hasUnfit }: Scan): boolean {
  return hasUnfit === true && firstWith(keyspace, indexPrefix(id) + NEW) !== undefined;
}

export function hasOlderFaults(keyspace: Keyspace, { id }: Scan): boolean {
  return firstWith(keyspace, indexPrefix(id) + OLDER) !== undefined;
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

/** The encoded keys of the listed rows. */
export function listedKeys(keyspace: Keyspace, { id }: Scan): string[] {
  const prefix = indexPrefix(id);
  return Array.from(pairsWith(keyspace, prefix), ([entry]) =>
    entry.slice(skipParts(entry, prefix.length, 2)),
  );
}

/**
 * The encoded keys of the rows that may have a new fault, or undefined if any row may have one. A live query does not
 * depend on this read, because the keys only save the checks of the other rows.
 */
export function doubtfulKeys(writes: WriteSet, scan: Scan | undefined): ReadonlySet<string> | undefined {
  if (scan?.isChecked !== true || scan.unlisted) return undefined;
  const keys = new Set<string>();
  const collect = (prefix: string, keyAt: (entry: string) => number): void => {
    for (
      let from = prefix, pair;
      keys.size <= MAX_DOUBTFUL && (pair = writes.peek(from, prefixEnd(prefix)));
    ) {
      keys.add(pair[0].slice(keyAt(pair[0])));
      from = successor(pair[0]);
    }
  };
  const [entries, pending] = [indexPrefix(scan.id), pendingPrefix(scan)];
  collect(entries + NEW, (entry) => skipParts(entry, entries.length, 2));
  collect(pending, () => pending.length);
  return keys.size > MAX_DOUBTFUL ? undefined : keys;
}
