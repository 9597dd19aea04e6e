import assert from 'node:assert/strict';
import { table, type EngineTable, type RowKey } from '@coterie/sdk/define';
import { PagedStore } from '../dist/storage/paged-store.js';
import { schemasOf } from '../dist/definition/table-schema.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';

export type Row = { owner: string; at: number };
export type Rows = EngineTable<Row, RowKey>;

const [schema] = schemasOf({ rows: table<Row>({ indexes: [['owner', 'at']] }) }, assert.ok);
const catalog = {
  tables: [{ name: 'rows', shape: 0, oldestShape: 0, indexes: [{ ...schema!.indexes[0]!, id: 0 }] }],
  nextIndexId: 1,
  dropped: [],
};

/** Returns the function that runs a transaction on a new store. */
export function database(store = new PagedStore()): <T>(work: (rows: Rows) => T) => T {
  return (work) => {
    const transaction = new Transaction(store, catalog, 0, '');
    const result = work(new TableView(schema!, () => transaction) as unknown as Rows);
    transaction.close();
    store.apply(transaction.writes.lines());
    return result;
  };
}
