import { unmarkDuplicate } from './duplicates.js';
import { firstWith, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { indexPrefix, type DerivedIndex } from '../definition/catalog.js';

/*
 * The entries of a derived index are those of any index. Its auxiliary keys let code without its migrations take part:
 * such code marks the rows that it writes as pending, and each row's indexed values are kept, so that its entry can be
 * found again.
 */

const VALUES = '=';
const PENDING = '?';

/** A key that exists as long as the index is derived. A live query that reads it runs again when that ends. */
export function presenceKey({ auxiliaryId }: DerivedIndex): string {
  return indexPrefix(auxiliaryId);
}

/** The prefix of the marks for pending rows. The row's key follows. */
export function pendingPrefix({ auxiliaryId }: DerivedIndex): string {
  return indexPrefix(auxiliaryId) + PENDING;
}

export function firstPending(keyspace: Keyspace, index: DerivedIndex): string | undefined {
  const prefix = pendingPrefix(index);
  return firstWith(keyspace, prefix)?.[0].slice(prefix.length);
}

/** Returns the values of a row's entry, or undefined if it has none. */
export function entryValues(keyspace: Keyspace, index: DerivedIndex, key: string): string | undefined {
  const ofRow = valuesPrefix(index, key);
  return firstWith(keyspace, ofRow)?.[0].slice(ofRow.length);
}

function valuesPrefix({ auxiliaryId }: DerivedIndex, key: string): string {
  return indexPrefix(auxiliaryId) + VALUES + key + VALUES;
}

/** Sets a row's index entry to these values, or deletes it. Returns whether the entry has changed. */
export function setEntry(
  writes: WriteSet,
  index: DerivedIndex,
  key: string,
  values: string | undefined,
): boolean {
  const entries = indexPrefix(index.id);
  const ofRow = valuesPrefix(index, key);
  const old = entryValues(writes, index, key);
  writes.set(pendingPrefix(index) + key, undefined);
  if (old === values) return false;
  if (old !== undefined) {
    for (const each of [entries + old + key, ofRow + old]) writes.set(each, undefined);
    unmarkDuplicate(writes, index, old);
  }
  if (values !== undefined) for (const each of [entries + values + key, ofRow + values]) writes.set(each, '');
  return true;
}
