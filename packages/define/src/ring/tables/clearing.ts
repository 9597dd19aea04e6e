import { firstWith, prefixEnd, successor } from '../../storage/keyspace.js';
import type { Batch } from './batch.js';
import { indexPrefix, named, schemaOf, type CatalogTable } from '../../definition/catalog.js';
import { StoredTable } from '../../handlers/stored-table.js';

/*
 * A table may have more rows than one record can delete. The transaction that clears it only marks it in the catalog,
 * and stages the rows that it writes afterwards. Later records delete the old rows and copy the staged ones, while
 * calls that use the table wait.
 */

/** Runs none of the author's code and checks no limit, so nothing can keep the table from becoming usable again. */
export function continueClearing(batch: Batch, table: CatalogTable): void {
  const { writes } = batch;
  const open = new StoredTable(schemaOf(table), table, writes);
  const { stagingId } = table.clearing!;
  const staged = indexPrefix(stagingId);
  let { copyCursor } = table.clearing!;
  let isDone = false;
  while (batch.hasRoom && !isDone) {
    if (copyCursor === undefined) {
      const old = firstWith(writes, open.prefix);
      if (old === undefined) copyCursor = '';
      else open.write(old[0].slice(open.prefix.length), old[1], undefined);
    } else {
      const row = writes.seek(staged + copyCursor, prefixEnd(staged));
      isDone = row === undefined;
      if (row === undefined) continue;
      open.write(row[0].slice(staged.length), undefined, row[1]);
      copyCursor = successor(row[0].slice(staged.length));
    }
  }
  open.close();
  if (copyCursor === undefined) return;
  batch.alter(({ tables, dropped }) => {
    named(tables, table.name)!.clearing = isDone ? undefined : { stagingId, copyCursor };
    if (isDone) dropped.push(stagingId);
  });
}
