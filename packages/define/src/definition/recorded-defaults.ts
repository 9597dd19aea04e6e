/*
 * Storing a default in all rows may have to wait for a migration or for an absent voter. Until then the catalog records
 * its value, and later code reads the rows as if that value had been stored.
 */
import type { CatalogTable, RecordedDefault } from './catalog.js';
import { addDefaults, type Default } from './defaults.js';
import { titleOfPath } from './field-paths.js';
import type { TableSchema } from './table-schema.js';
import type { RowMigration } from './table.js';

/** The last result for each schema, by the catalog's list. The text of the list outlasts changes of the catalog. */
const cache = new WeakMap<
  TableSchema,
  { list: unknown; readonly text: string; readonly schema: TableSchema }
>();

/** Returns the schema with which the stored rows are read. */
export function withRecordedDefaults(schema: TableSchema, table: CatalogTable | undefined): TableSchema {
  const list = table?.recordedDefaults;
  if (list === undefined) return schema;
  let known = cache.get(schema);
  if (known?.list !== list && known?.text !== JSON.stringify(list))
    cache.set(schema, (known = { list, text: JSON.stringify(list), schema: apply(schema, list) }));
  known.list = list;
  return known.schema;
}

/**
 * The list that the catalog needs once all members have this schema.
 * @param areStored whether all rows contain the defaults of this schema
 */
export function defaultsToRecord(
  schema: TableSchema,
  { recordedDefaults = [], oldestShape }: CatalogTable,
  areStored: boolean,
): RecordedDefault[] {
  const { shape, fit } = schema;
  const migrating = recordedDefaults.filter(
    (each) => oldestShape <= each.shape && each.shape < shape && !isKept(schema, each),
  );
  const own = (areStored ? [] : (fit?.defaults ?? [])).map(
    (each) => recordFor(schema, recordedDefaults, each) ?? { path: each.path, json: each.json, shape },
  );
  return [...migrating, ...own];
}

/** The recorded defaults of the fields to which this code gives none. */
export function abandonedDefaults(
  schema: TableSchema,
  { recordedDefaults = [] }: CatalogTable,
): RecordedDefault[] {
  const hasOwn = (recorded: Default): boolean =>
    schema.fit?.defaults.some(({ path }) => titleOfPath(path) === titleOfPath(recorded.path)) === true;
  return recordedDefaults.filter((each) => isKept(schema, each) && !hasOwn(each));
}

function apply(schema: TableSchema, list: readonly RecordedDefault[]): TableSchema {
  const { fit, migrations } = schema;
  const completing = (migration: RowMigration, shape: number): RowMigration => {
    const defaults = list.filter((each) => each.shape === shape && !isKept(schema, each));
    if (defaults.length === 0) return migration;
    // A later migration may change the field although this one keeps it, and adding the default is no change.
    const keeps = migration.keeps?.filter((field) => !defaults.some(({ path }) => path[0] === field));
    return { ...migration, keeps: keeps ?? [], up: (row) => (addDefaults(defaults, row), migration.up(row)) };
  };
  return {
    ...schema,
    migrations: migrations.map(completing),
    fit: fit && { ...fit, defaults: fit.defaults.map((each) => recordFor(schema, list, each) ?? each) },
  };
}

function recordFor(
  schema: TableSchema,
  list: readonly RecordedDefault[],
  { path }: Default,
): RecordedDefault | undefined {
  return list.find((each) => titleOfPath(each.path) === titleOfPath(path) && isKept(schema, each));
}

/** Whether the field has the same meaning in this code as when its default was recorded. */
function isKept({ migrations }: TableSchema, { path, shape }: RecordedDefault): boolean {
  const dotted = `${path.join('.')}.`;
  return (
    shape <= migrations.length &&
    migrations.slice(shape).every(({ keeps = [] }) => keeps.some((kept) => dotted.startsWith(`${kept}.`)))
  );
}
