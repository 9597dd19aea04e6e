import assert from 'node:assert/strict';
import { table, type EngineTable, type RowKey, type TableType } from '@coterie/sdk/define';
import { PagedStore } from '../dist/storage/paged-store.js';
import { isStored, schemasOf } from '../dist/definition/table-schema.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';

export type Row = { owner: string; at: number };
export type Rows = EngineTable<Row, RowKey>;

/** Returns the function that runs a transaction on a new store. */
export function database<R = Row>(
  store = new PagedStore(),
  type: TableType<unknown, unknown> = table<Row>({ indexes: [['owner', 'at']] }),
): <T>(work: (rows: EngineTable<R, RowKey>) => T) => T {
  const [schema] = schemasOf({ rows: type }, assert.ok);
  const all = schema!.indexes.map((index, id) => ({ ...index, id, auxiliaryId: 100 + id }));
  const [indexes, derived] = [true, false].map((stored) =>
    all.filter((index) => isStored(index, 0) === stored),
  );
  const tables = [{ name: 'rows', shape: 0, oldestShape: 0, indexes: indexes!, derived: derived! }];
  const catalog = { tables, nextIndexId: all.length, dropped: [] };
  return (work) => {
    const transaction = new Transaction(store, catalog, 0, '');
    const rows = new TableView(schema!, () => transaction) as unknown as EngineTable<R, RowKey>;
    const result = transaction.run(() => work(rows));
    store.apply(transaction.writes.lines());
    return result;
  };
}
