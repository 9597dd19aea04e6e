/*
 * A unique index can contain duplicates that are older than the index. Each such value has a mark, so that the status
 * can report them without a scan of the index.
 */
import { decodeKey } from '../storage/keys.js';
import { firstWith, prefixEnd, successor, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { duplicatesPrefix, indexPrefix, type CatalogIndex } from '../definition/catalog.js';
import { mustBeUnique } from '../definition/index-values.js';

/** Names the first two rows that have these encoded values. Returns undefined if there are fewer. */
export function duplicateRows(keyspace: Keyspace, { id }: CatalogIndex, values: string): string | undefined {
  const prefix = indexPrefix(id) + values;
  const first = firstWith(keyspace, prefix);
  const second = first && keyspace.seek(successor(first[0]), prefixEnd(prefix));
  if (second === undefined) return undefined;
  return [first!, second]
    .map(([entry]) => JSON.stringify(decodeKey(entry.slice(prefix.length))))
    .join(' and ');
}

/** Called after an entry has been added for a row that was not checked against the index. */
export function markDuplicate(writes: WriteSet, index: CatalogIndex, values: string | undefined): void {
  if (mustBeUnique(index, values) && duplicateRows(writes, index, values) !== undefined)
    writes.set(duplicatesPrefix(index.id) + values, '');
}

/** Called after an entry has been deleted. */
export function unmarkDuplicate(writes: WriteSet, index: CatalogIndex, values: string): void {
  if (!index.unique) return;
  const mark = duplicatesPrefix(index.id) + values;
  if (writes.get(mark) !== undefined && duplicateRows(writes, index, values) === undefined)
    writes.set(mark, undefined);
}
