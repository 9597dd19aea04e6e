import { Prefix, successor } from '../../storage/keyspace.js';
import type { Batch } from './batch.js';
import {
  duplicatesPrefix,
  indexPrefix,
  named,
  rowCountOf,
  rowPrefix,
  schemaOf,
  type CatalogTable,
} from '../../definition/catalog.js';
import { StoredTable } from '../../handlers/stored-table.js';

/*
 * A table may have more rows than one record can delete. The transaction that clears it only marks it in the catalog,
 * and stages the rows that it writes afterwards. Later records delete the old rows and copy the staged ones, while
 * calls that use the table wait.
 */

/** Runs none of the author's code and checks no limit, so nothing can keep the table from becoming usable again. */
export function continueClearing(batch: Batch, table: CatalogTable): void {
  const { stagingId, copyCursor } = table.clearing!;
  if (copyCursor === undefined && !deleteOldRows(batch, table)) return;
  const next = copyStagedRows(batch, table, copyCursor ?? '');
  batch.alter(({ tables, dropped }) => {
    named(tables, table.name)!.clearing = next === undefined ? undefined : { stagingId, copyCursor: next };
    if (next === undefined) dropped.push(stagingId);
  });
}

/** Deletes entries of the first index that has been dropped. */
export function purgeDropped(batch: Batch): void {
  const id = batch.catalog.dropped[0]!;
  if (deleteAll(batch, indexPrefix(id)) && deleteAll(batch, duplicatesPrefix(id)))
    batch.alter(({ dropped }) => dropped.shift());
}

/**
 * Deletes all keys of the table without parsing a row, and returns whether none is left. The order is part of the format,
 * because another release may continue this work. It finds an auxiliary key through its row, an entry through its row or auxiliary key, and the mark of a
 * duplicate through an entry. So each key is deleted before the one through which it is found.
 */
function deleteOldRows(batch: Batch, { name, indexes, derived = [] }: CatalogTable): boolean {
  const { writes } = batch;
  for (const { id } of [...indexes, ...derived])
    if (!deleteAll(batch, duplicatesPrefix(id)) || !deleteAll(batch, indexPrefix(id))) return false;
  // The key that equals the prefix tells that the index exists.
  for (const { auxiliaryId } of derived)
    if (!deleteAll(batch, indexPrefix(auxiliaryId), successor(''))) return false;
  let rows = rowCountOf(writes, name);
  const isDone = deleteAll(batch, rowPrefix(name), '', () => rows--);
  writes.put(Prefix.rowCount + name, `${rows}`);
  return isDone;
}

/** Deletes keys with a prefix while the batch has room, and returns whether none is left. */
function deleteAll(batch: Batch, prefix: string, from = '', deleted?: () => void): boolean {
  for (const [key, value] of batch.pairs(prefix, from)) {
    if (!batch.hasRoom) return false;
    batch.writes.set(key, undefined, value);
    deleted?.();
  }
  return true;
}

/** Returns the key from which staged rows have yet to be copied, or undefined if none is left. */
function copyStagedRows(batch: Batch, table: CatalogTable, from: string): string | undefined {
  const open = new StoredTable(schemaOf(table), table, batch.writes);
  const staged = indexPrefix(table.clearing!.stagingId);
  let next: string | undefined;
  for (const [key, row] of batch.pairs(staged, from)) {
    batch.endLargePhase();
    if (!batch.hasRoom) {
      next = key.slice(staged.length);
      break;
    }
    open.write(key.slice(staged.length), undefined, row);
  }
  open.close();
  return next;
}
