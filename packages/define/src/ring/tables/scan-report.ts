import type { Logger, Problem } from '@coterie/contract';
import { rowCountOf, type Backfill, type CatalogTable } from '../../definition/catalog.js';
import { titleOfPath } from '../../definition/field-paths.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';
import { possibleTableRename } from '../../definition/table-sets.js';
import { RENAME_REASON } from '../../handlers/field-changes.js';
import { hasNewFaults, unfitRows, type ListedRow } from '../../handlers/unfit-rows.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { FoundProblem, ProblemFinders } from '../problem-report.js';
import type { Replica } from '../replica.js';
import { tasksOf, titleOf, type Task } from './backfills.js';
import { withoutMigration } from './scan-changes.js';
import { scansOf, type ScanTask } from './scan-pass.js';

const MAX_REASONS_SHOWN = 3;
const MAX_ROWS_SHOWN = 3;
const MAX_KEY_CHARS = 60;

/** Finds the stored rows that do not fit this node's schemas, and the scans and builds that are in progress. */
export function scanProblems(
  engine: string,
  replica: Replica,
  schemas: readonly TableSchema[],
  logger: Logger,
): ProblemFinders {
  let logged: string | undefined;
  return {
    building: () => building(engine, replica, schemas),
    unfit() {
      const { catalog, store } = replica.tables;
      const all = scansOf(catalog, schemas).filter(({ scan }) => scan.hasUnfit === true);
      const blocking = all.find(({ scan }) => scan.isUnproven === true && hasNewFaults(store, scan));
      const task = blocking ?? all[0];
      const others = all.filter((each) => each !== task).map(({ schema }) => schema.name);
      // One "accept-rows" accepts all of these, so the operator has to see them together.
      const problem = joined([
        renamedTable(engine, replica, schemas),
        removedField(engine, replica, schemas),
        task && unfit(engine, store, task, task === blocking, others),
      ]);
      if (problem === undefined) logged = undefined;
      // The hint names the table and the effect. The log waits for the end of the pass, which has the whole count.
      else if (problem.hint !== logged && task?.scan.backfill === undefined)
        logger.warn(`${problem.what} ${(logged = problem.hint)}`);
      return problem;
    },
  };
}

function joined(problems: readonly (FoundProblem | undefined)[]): FoundProblem | undefined {
  const found = problems.filter((problem) => problem !== undefined);
  if (found.length === 0) return undefined;
  return {
    what: found.map(({ what }) => what).join(' '),
    hint: found.map(({ hint }) => hint).join(' '),
    isBlocking: found.some(({ isBlocking }) => isBlocking),
  };
}

function renamedTable(
  engine: string,
  { tables }: Replica,
  schemas: readonly TableSchema[],
): FoundProblem | undefined {
  const names = schemas.map(({ storedAs }) => storedAs);
  const { from, to } = possibleTableRename(tables.store, tables.catalog, names) ?? {};
  if (from === undefined || to === undefined) return undefined;
  const removed = from.map((name) => `${name} (${rowCountOf(tables.store, name)})`).join(', ');
  const added = to.map((name) => storedIn(schemas, name)!.name).join(', ');
  return {
    isBlocking: true,
    what: `In the engine ${engine}, the new code removes tables that have rows: ${removed}. It also adds empty tables: ${added}.`,
    hint: `A node with this code does not become ready after its start, and refuses the calls that use the new tables. If you have renamed a table, deploy it with storedAs: '${from[0]}'. If the tables are unrelated, run "coterie accept-rows ${engine} ${from[0]}".`,
  };
}

function removedField(
  engine: string,
  { tables }: Replica,
  schemas: readonly TableSchema[],
): FoundProblem | undefined {
  for (const { schema, scan } of scansOf(tables.catalog, schemas)) {
    const titles = withoutMigration(scan.required ?? [], schema).map(({ path }) => titleOfPath(path));
    if (titles.length === 0) continue;
    return {
      isBlocking: true,
      what: `In the engine ${engine}, the new schema of ${schema.name} removes fields that other nodes still require: ${[...new Set(titles)].join(', ')}.`,
      hint: `Those nodes would read new rows that lack the fields. So a node with this schema does not become ready after its start, and refuses to write such rows. Make the fields optional in an earlier rollout, or add a migration whose "down" restores them. To go on although those nodes can neither rely on the fields nor change a row without them, run "coterie accept-rows ${engine} ${schema.name}".`,
    };
  }
  return undefined;
}

function unfit(
  engine: string,
  store: Keyspace,
  { schema: { name }, table, scan }: ScanTask,
  isBlocking: boolean,
  otherTables: readonly string[],
): FoundProblem | undefined {
  const listed = unfitRows(store, scan).filter(({ isOlder }) => !isBlocking || !isOlder);
  if (listed.length === 0) return undefined;
  const size = rowCountOf(store, table.name);
  const unlisted = (scan.unlisted ?? 0) + (isBlocking ? 0 : (scan.unlistedOlder ?? 0));
  const count = Math.min(size, listed.length + unlisted);
  const share = `${scan.backfill ? 'at least ' : ''}${count} of the ${size} rows of ${name} (${percentOf(count, size)})`;
  const verb = unlisted > 0 ? 'did not' : count === 1 ? 'does not' : 'do not';
  const when = unlisted > 0 ? ' when they were checked' : '';
  const others = otherTables.length > 0 ? ` Other tables with such rows: ${otherTables.join(', ')}.` : '';
  const listing = `On a node with this schema, "coterie inspect ${engine} ${name} --unfit" lists all these rows.`;
  const accepting = `run "coterie accept-rows ${engine} ${name}".`;
  const remedies = listed.some(({ reason }) => reason.endsWith(RENAME_REASON))
    ? `If you have renamed the field, add a migration that moves its values, or roll back. ${listing} If the fields are unrelated, ${accepting}`
    : `Give a new field a constant default, add a migration, repair the rows, or roll back. ${listing} To go on with the rows as they are, ${accepting}`;
  return {
    isBlocking,
    what: `In the engine ${engine}, ${share} ${verb} fit the ${isBlocking ? 'new ' : ''}schema${when}: ${examplesOf(listed)}.${others}`,
    hint: isBlocking
      ? `A node with this schema fails to read these rows, and does not become ready after its start. ${remedies}`
      : `Handlers read these rows as they are, and can change one only by making it fit. Correct the schema, or repair the rows with a command, "coterie set-row" or "coterie delete-row". ${listing}`,
  };
}

function examplesOf(listed: readonly ListedRow[]): string {
  const reasons = [...new Set(listed.map(({ reason }) => reason))].slice(0, MAX_REASONS_SHOWN);
  const example = (reason: string): string => {
    const keys = listed
      .filter((row) => row.reason === reason)
      .map(({ key }) => JSON.stringify(key).slice(0, MAX_KEY_CHARS));
    const more = keys.length > MAX_ROWS_SHOWN ? ' and others' : '';
    return `${keys.length === 1 ? 'row' : 'rows'} ${keys.slice(0, MAX_ROWS_SHOWN).join(', ')}${more}: ${reason}`;
  };
  return reasons.map(example).join('; ');
}

function building(engine: string, { tables }: Replica, schemas: readonly TableSchema[]): Problem | undefined {
  const { catalog, store } = tables;
  // Stored data may contain a pass without a count of its rows.
  const progress = (
    { name }: CatalogTable,
    { cursor, rows = cursor === '' ? 0 : undefined }: Backfill,
  ): string => {
    const size = rowCountOf(store, name);
    return rows === undefined
      ? ''
      : ` (${Math.min(99, Math.floor((100 * rows) / Math.max(1, size)))} % of ${size} rows)`;
  };
  const builds = tasksOf(catalog, schemas).filter(
    ({ index, backfill, isCatchUp }) =>
      index !== undefined && isCatchUp !== true && backfill.error === undefined,
  );
  const passes = [
    ...scansOf(catalog, schemas).flatMap(({ schema: { name }, table, scan: { backfill, defaults } }) => {
      if (backfill === undefined || backfill.error !== undefined) return [];
      const work =
        defaults === 'storing'
          ? 'checked against the schema, and for missing defaults'
          : 'checked against the schema';
      return `the rows of ${name} are being ${work}${progress(table, backfill)}`;
    }),
    ...builds.map((task) => `${titleOf(task)} is being built${progress(task.table, task.backfill)}`),
  ];
  if (passes.length === 0) return undefined;
  const avoidable = [...new Set(builds.filter(isRebuild).flatMap(({ index }) => index!.fields))];
  const advice =
    avoidable.length === 0
      ? ''
      : ` A migration causes this build. If it leaves ${avoidable.join(' and ')} unchanged, "keeps: [${avoidable.map((field) => `'${field}'`).join(', ')}]" avoids the build.`;
  return {
    what: `In the engine ${engine}, ${passes.join(', and ')}.`,
    hint: `Wait for the end of this work before you restart another node.${advice}`,
  };
}

/** Whether the table has the same index already, for the rows in their stored shape. */
function isRebuild({ table: { indexes, derived = [] }, index }: Task): boolean {
  return (
    [...indexes, ...derived].some(
      ({ id, signature, backfill }) =>
        id !== index!.id && signature === index!.signature && backfill === undefined,
    ) && derived.some(({ id }) => id === index!.id)
  );
}

function percentOf(count: number, size: number): string {
  return count < size / 100 ? 'less than 1 %' : `${Math.floor((100 * count) / size)} %`;
}
