import type { NodeId, Problem } from '@coterie/contract';
import type { ProblemFinders } from '../problem-report.js';
import type { Replica } from '../replica.js';
import { tasksOf, titleOf } from './backfills.js';
import { hasSameExpiry } from './catalog-changes.js';
import { scansOf } from './scan-pass.js';
import { duplicateRows } from '../../handlers/duplicates.js';
import { pairsWith } from '../../storage/keyspace.js';
import { duplicatesPrefix, named, rowCountOf } from '../../definition/catalog.js';
import type { TableSchema } from '../../definition/table-schema.js';

const MAX_DUPLICATES_SHOWN = 5;
const MAX_DUPLICATES_COUNTED = 1000;

/** Finds where the data and the members' definitions do not match. */
export function schemaProblems(
  engine: string,
  replica: Replica,
  schemas: readonly TableSchema[],
): ProblemFinders {
  return {
    undeclared: () => undeclared(engine, replica),
    stuck: () => stuck(engine, replica, schemas),
    duplicates: () => duplicates(engine, replica),
    expiry: () => waitingExpiry(engine, replica, schemas),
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
  if (task === undefined) {
    const { schema, scan } = scansOf(tables.catalog, schemas).find((each) => each.scan.backfill?.error) ?? {};
    return (
      scan && {
        what: `In the engine ${engine}, the scan of ${schema!.name} is stuck: ${scan.backfill!.error}`,
        hint: 'The scan continues by itself after you make room in the engine, or correct the code.',
      }
    );
  }
  return {
    what: `In the engine ${engine}, ${titleOf(task)} is stuck: ${task.backfill.error}`,
    hint: 'The work continues after you correct the code or the row. To change a row, use "coterie set-row" or "coterie delete-row".',
  };
}

function duplicates(engine: string, { tables: { catalog, store } }: Replica): Problem | undefined {
  for (const { name, indexes, derived = [] } of catalog.tables)
    for (const index of [...indexes, ...derived]) {
      const prefix = duplicatesPrefix(index.id);
      const found: string[] = [];
      for (const [mark] of pairsWith(store, prefix)) {
        // Stored data can contain a mark whose duplicate release 0.1.9 has removed.
        const rows = duplicateRows(store, index, mark.slice(prefix.length));
        if (rows !== undefined && found.push(rows) === MAX_DUPLICATES_COUNTED) break;
      }
      if (found.length === 0) continue;
      const count = found.length === MAX_DUPLICATES_COUNTED ? `at least ${found.length}` : found.length;
      return {
        what: `In the engine ${engine}, the unique index of ${name} on ${index.fields.join(', ')} contains older duplicates (${count}), such as the rows ${found.slice(0, MAX_DUPLICATES_SHOWN).join('; ')}.`,
        hint: 'The index refuses new duplicates. Change or delete the old ones with a command, "coterie set-row" or "coterie delete-row".',
      };
    }
  return undefined;
}

function waitingExpiry(
  engine: string,
  { peers, tables }: Replica,
  schemas: readonly TableSchema[],
): Problem | undefined {
  for (const schema of schemas) {
    const table = schema.expiry && named(tables.catalog.tables, schema.storedAs);
    if (table === undefined || table.expiry === schema.expiry!.signature) continue;
    const lacking = peers.lacking((code) => hasSameExpiry(schema, code));
    if (lacking.length > 0)
      return {
        what: `In the engine ${engine}, the rows of ${schema.name} do not expire yet, because the same "expires" does not run on ${nodesNamed(lacking)}.`,
        hint: 'Finish the rollout, and start or remove the absent voters.',
      };
  }
  return undefined;
}

function partlyDurable(engine: string, { peers }: Replica): Problem | undefined {
  const inMemory = peers.votersWith(({ durable }) => !durable);
  if (inMemory.length === 0 || peers.votersWith(({ durable }) => durable).length === 0) return undefined;
  const withoutFolder = peers.votersWith(({ memoryReason }) => memoryReason === 'noFolder');
  const bySetting = peers.votersWith(({ memoryReason }) => memoryReason === 'setting');
  const byCode = inMemory.filter((node) => !withoutFolder.includes(node) && !bySetting.includes(node));
  const hints = [
    [withoutFolder, `Pass a "folder" to join on ${nodesNamed(withoutFolder)}.`],
    [bySetting, `Remove ${engine} from system.memory_engines on ${nodesNamed(bySetting)}.`],
    [byCode, `Finish the rollout: the code on ${nodesNamed(byCode)} does not store this engine.`],
  ] as const;
  return {
    what: `The engine ${engine} keeps its data only in memory on ${nodesNamed(inMemory)}, so a stop of all nodes may lose that data.`,
    hint: hints.flatMap(([nodes, hint]) => (nodes.length > 0 ? hint : [])).join(' '),
  };
}

function nodesNamed(nodes: readonly NodeId[]): string {
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;
}
