import type { Problem } from '@coterie/contract';
import type { ProblemFinders } from '../problem-report.js';
import type { Replica } from '../replica.js';
import { tasksOf, titleOf } from './backfills.js';
import { named, rowCountOf } from '../../definition/catalog.js';
import type { TableSchema } from '../../definition/table-schema.js';

/** Finds where the data and the members' definitions do not match. */
export function schemaProblems(
  engine: string,
  replica: Replica,
  schemas: readonly TableSchema[],
): ProblemFinders {
  return {
    undeclared: () => undeclared(engine, replica),
    stuck: () => stuck(engine, replica, schemas),
    partly_durable: () => partlyDurable(engine, replica),
  };
}

function undeclared(engine: string, { peers, tables }: Replica): Problem | undefined {
  const found = tables.catalog.tables
    .map(({ name }) => ({ name, rows: rowCountOf(tables.store, name) }))
    .filter(
      ({ name, rows }) => rows > 0 && peers.codes.every((code) => named(code.tables, name) === undefined),
    );
  if (found.length === 0) return undefined;
  const { name } = found[0]!;
  return {
    what: `The engine ${engine} has rows in tables that no member declares: ${found.map((each) => `${each.name} (${each.rows})`).join(', ')}.`,
    hint: `If the table was renamed, deploy it with storedAs: '${name}'. To delete its rows: coterie drop-table ${engine} ${name}`,
  };
}

function stuck(engine: string, { tables }: Replica, schemas: readonly TableSchema[]): Problem | undefined {
  const task = tasksOf(tables.catalog, schemas).find(({ backfill }) => backfill.error !== undefined);
  if (task === undefined) return undefined;
  return {
    what: `In the engine ${engine}, ${titleOf(task)} is stuck: ${task.backfill.error}`,
    hint: 'The work continues after you correct the code or the row. To change a row, use "coterie set-row" or "coterie delete-row".',
  };
}

function partlyDurable(engine: string, { peers: { codes } }: Replica): Problem | undefined {
  if (![true, false].every((value) => codes.some(({ durable }) => durable === value))) return undefined;
  return {
    what: `Only some members run the engine ${engine} with "durable", so a stop of all nodes may lose its data.`,
    hint: 'Finish the rollout.',
  };
}
