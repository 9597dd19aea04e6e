import { describe } from '../../handlers/invocation.js';
import { lineBytes } from '../../storage/tally.js';
import type { WriteSet } from '../../storage/write-set.js';
import { visitSlice } from './backfills.js';
import { POSTPONED, type Batch } from './batch.js';
import { named, type CatalogTable, type MigrationCheck } from '../../definition/catalog.js';
import { addDefaults } from '../../definition/defaults.js';
import { indexValues, refuseHidden } from '../../definition/index-values.js';
import { checkStored } from '../../handlers/fitting.js';
import { StoredTable } from '../../handlers/stored-table.js';
import { encodeRow, inRow, shapeOf, storedRow, upgradeRow } from '../../handlers/rows.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';

/*
 * Before its point of no return, `migrate` tries every row. The rows that are written meanwhile have passed the same
 * tests.
 */

const MAX_FAULTS_SHOWN = 5;
const MAX_FAULT_CHARS = 300;

/** Checks the next slice of rows. */
export function advanceCheck(batch: Batch, schemas: readonly TableSchema[]): void {
  const check = structuredClone(batch.catalog.check!);
  const [name] = check.shapes[check.checkedTables]!;
  const schema = storedIn(schemas, name)!;
  const table = named(batch.catalog.tables, name)!;
  const result = batch.transact(`check ${check.began} ${name} ${check.cursor}`, '', ({ writes }) =>
    checkSlice(batch, writes, schema, table, check),
  );
  if (result === POSTPONED) return;
  if (typeof result !== 'string') addFault(check, schema, result.error);
  check.cursor = typeof result === 'string' ? result : '';
  if (check.cursor === '') check.checkedTables++;
  if (check.checkedTables === check.shapes.length || check.faults.length > MAX_FAULTS_SHOWN)
    check.ended = batch.now;
  batch.alter((catalog) => (catalog.check = check));
}

/** Returns why the migration must not begin, or undefined if it may. */
export function verdictOf({ faults, growthBytes }: MigrationCheck, { quota }: Batch): string | undefined {
  const more = faults.length > MAX_FAULTS_SHOWN ? '; and others' : '';
  if (faults.length > 0) return faults.slice(0, MAX_FAULTS_SHOWN).join('; ') + more;
  const { bytes, limitBytes } = quota.sizes;
  if (growthBytes <= 0 || bytes + growthBytes <= limitBytes) return undefined;
  return `the rows would grow by ${growthBytes} bytes, and there is room for ${Math.max(0, limitBytes - bytes)}`;
}

function checkSlice(
  batch: Batch,
  writes: WriteSet,
  declared: TableSchema,
  table: CatalogTable,
  check: MigrationCheck,
): string {
  const open = new StoredTable(declared, table, writes);
  const { schema } = open;
  return visitSlice(batch, writes, open.prefix, check.cursor, (key, stored) => {
    try {
      inRow(key, () => {
        const loss = open.lossIn(stored);
        if (loss !== undefined) throw new TypeError(loss);
        const row = upgradeRow(schema, storedRow(stored), shapeOf(stored), schema.shape, true);
        const migrated = encodeRow(row, schema.shape);
        addDefaults(schema.fit?.defaults, row);
        checkStored(schema, key, stored, row);
        for (const index of table.indexes) indexValues(index, row);
        for (const index of schema.indexes) if (index.since > table.oldestShape) refuseHidden(index, row);
        check.growthBytes += lineBytes(key, migrated) - lineBytes(key, stored);
        open.claimDerived(key, schema.shape);
      });
      open.checkClaims();
    } catch (error) {
      addFault(check, schema, error);
    }
  });
}

function addFault(check: MigrationCheck, { name }: TableSchema, error: unknown): void {
  const fault = `${name}: ${describe(error).message}`.slice(0, MAX_FAULT_CHARS);
  // Both rows of a duplicate report it.
  if (check.faults.length <= MAX_FAULTS_SHOWN && !check.faults.includes(fault)) check.faults.push(fault);
}
