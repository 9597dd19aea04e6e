import assert from 'node:assert/strict';
import * as currentSdk from '@coterie/sdk/define';
import type { EngineDefinition, TableType } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import type { TableMachine } from '../dist/ring/tables/machine.js';
import type { Row, Sdk } from './schema-site.js';

export const NOTE = 'n'.repeat(200);

/** A service whose releases differ in the declaration of the table `rows`. */
export function storeOf(rows: TableType<unknown, unknown>, { defineEngine, table }: Sdk = currentSdk) {
  return defineEngine({
    name: 'store',
    tables: { rows: rows as TableType<Row, number>, pings: table<number, number>() },
    commands: {
      fill({ rows }, from: number, count: number, fields: Row = {}) {
        for (let key = from; key < from + count; key++)
          rows.set(key, { a: key, b: key % 7, c: { d: key }, note: NOTE, ...fields });
      },
      putLongKeys({ rows }, count: number) {
        for (let at = 0; at < count; at++) rows.set(`${at}${NOTE.repeat(5)}` as never, {});
      },
      reset({ rows }, ...added: Row[]) {
        rows.clear();
        added.forEach((row, key) => rows.set(key, row));
      },
      /** Sets a timer for the next offset, until all rows are marked. */
      markEveryHundredth({ rows, after }, offset: number) {
        for (let key = offset; key < rows.size; key += 100) rows.get(key)!['isMarked'] = true;
        if (offset < 99) Reflect.apply(after, undefined, [0, 'markEveryHundredth', offset + 1]);
      },
      ping: ({ pings, now }) => void pings.set(0, now),
    },
    queries: {
      size: ({ rows }) => rows.size,
      marked: ({ rows }) => [...rows.values()].filter((row) => row['isMarked']).length,
      get: ({ rows }, key: number) => rows.get(key),
      count: ({ rows }, field: string) => rows.by(field).count(),
    },
  });
}

export type Store = ReturnType<typeof storeOf>;

export async function fill(client: currentSdk.EngineClient<Store>, rows: number): Promise<void> {
  for (let from = 0; from < rows; from += 500) await client.fill(from, Math.min(500, rows - from));
}

export function machineOf(c: SimulatedCluster, code: EngineDefinition, node: number): TableMachine {
  return (c.node(node).engine(code.engine) as unknown as { replica: { tables: TableMachine } }).replica
    .tables;
}

/** The keys of all rows of `rows` and of all index entries, and the number of bytes that the engine has counted. */
export function contentsOf({ store }: TableMachine): { keys: string[]; uncountedBytes: number } {
  const pairs = [...store.scan('i'), ...store.scan('r')];
  const bytes = pairs.reduce((sum, [key, value]) => sum + Buffer.byteLength(key + value) + 2, 0);
  assert.ok(store.get('b') !== undefined);
  const keys = pairs.map(([key]) => key).filter((key) => !key.startsWith('rpings/'));
  return { keys, uncountedBytes: Number(store.get('b')) - bytes };
}
