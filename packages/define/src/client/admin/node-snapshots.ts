/*
 * The snapshots that a client takes from its node.
 */
import { addDefaults } from '../../definition/defaults.js';
import type { HeldTable, Inspection } from '../../wire/repair.js';
import type { TableRow, TableSnapshot } from '../../wire/repair-types.js';
import { rowsOf } from './table-snapshot.js';

type Ask = <T>(inspection: Inspection) => Promise<{ value: T; lines: string }>;
type Taken = Omit<TableSnapshot, 'isCurrent'>;

export async function snapshotOfTable(ask: Ask, name: string): Promise<Taken> {
  const { prefix, size } = (await ask<{ prefix: string; size: number }>({ kind: 'snapshot', table: name }))
    .value;
  return { name, size, batches: rowsOf(read(ask, 'log'), read(ask, 'pages'), prefix) };
}

export async function snapshotOfAll(ask: Ask): Promise<Taken[]> {
  const tables = (await ask<HeldTable[]>({ kind: 'snapshots' })).value;
  const log: string[] = [];
  for await (const lines of read(ask, 'log')) log.push(lines);
  return tables.map(({ name, prefix, size, shape, fields, key, defaults }, at) => {
    async function* batches(): AsyncGenerator<TableRow[], void> {
      for await (const batch of rowsOf(log, read(ask, 'pages', at), prefix)) {
        for (const each of batch) if (each.shape! >= shape) addDefaults(defaults, each.row);
        yield batch;
      }
    }
    return { name, size, declared: { shape, fields, key }, batches: batches() };
  });
}

async function* read(ask: Ask, part: 'log' | 'pages', table = 0): AsyncGenerator<string, void> {
  for (let lines; (lines = (await ask({ kind: 'read', part, table })).lines) !== '';) yield lines;
}
