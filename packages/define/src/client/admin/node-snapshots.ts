/*
 * The snapshots that a client takes from its node.
 */
import { CoterieError } from '@coterie/contract';
import { argumentOutOfRange } from '@coterie/contract/portable';
import { addDefaults } from '../../definition/defaults.js';
import { Prefix } from '../../storage/keyspace.js';
import type { HeldTable, Inspection } from '../../wire/repair.js';
import type { EngineSchema, TableRow, TableSnapshot } from '../../wire/repair-types.js';
import { rowsOf } from './table-snapshot.js';

type Ask = <T>(inspection: Inspection) => Promise<{ value: T; lines: string }>;
type Taken = Omit<TableSnapshot, 'isCurrent'>;

export async function snapshotOfTable(ask: Ask, name: string): Promise<Taken> {
  const { prefix, size } = await begin(ask, name);
  return { name, size, batches: rowsOf(read(ask, 'log'), read(ask, 'pages'), prefix) };
}

export async function snapshotOfAll(ask: Ask): Promise<Taken[]> {
  let tables: HeldTable[];
  try {
    tables = (await ask<HeldTable[]>({ kind: 'snapshots' })).value;
  } catch (error) {
    if (error instanceof CoterieError && error.message.includes('this node cannot answer that'))
      return oneByOne(ask);
    throw error;
  }
  const log = await logOf(ask);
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

/**
 * A node of 0.1.10 holds only one table for each connection. So each table is taken when it is read, and must have the
 * revision of those that were read before it.
 */
async function oneByOne(ask: Ask): Promise<Taken[]> {
  const heads: (string | undefined)[] = [];
  async function* batchesOf(name: string): AsyncGenerator<TableRow[], void> {
    const { prefix } = await begin(ask, name);
    const log = await logOf(ask);
    const head = log
      .join('')
      .split('\n')
      .findLast((line) => line.startsWith(`${Prefix.head}\t`));
    if (heads.push(head) > 1 && (head === undefined || head !== heads[0]))
      throw argumentOutOfRange(
        'this node runs Coterie 0.1.10, which cannot read several tables at one revision while the data changes. Run "coterie backup FILE", and then "coterie sql" with --backup FILE',
      );
    yield* rowsOf(log, read(ask, 'pages'), prefix);
  }
  const snapshots: Taken[] = [];
  for (const { name } of (await ask<EngineSchema>({ kind: 'schema' })).value.tables)
    snapshots.push({ name, size: (await begin(ask, name)).size, batches: batchesOf(name) });
  return snapshots;
}

async function begin(ask: Ask, table: string): Promise<{ prefix: string; size: number }> {
  return (await ask<{ prefix: string; size: number }>({ kind: 'snapshot', table })).value;
}

async function logOf(ask: Ask): Promise<string[]> {
  const log: string[] = [];
  for await (const lines of read(ask, 'log')) log.push(lines);
  return log;
}

async function* read(ask: Ask, part: 'log' | 'pages', table = 0): AsyncGenerator<string, void> {
  for (let lines; (lines = (await ask({ kind: 'read', part, table })).lines) !== '';) yield lines;
}
