/*
 * Compares rows with the fields that an unproven schema has removed.
 */
import { attempt } from '@coterie/contract';
import { addDefaults, lacksDefault } from '../definition/defaults.js';
import { abandonedDefaults } from '../definition/recorded-defaults.js';
import type { CatalogTable } from '../definition/catalog.js';
import { holdersOf, ownField, titleOfPath, valuesAt } from '../definition/field-paths.js';
import { outlineOf, possibleRenames, type Outline } from '../definition/outline.js';
import { baselineOf, isScan, type PossibleRename, type Requirement, type Scan } from '../definition/scans.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { Keyspace } from '../storage/keyspace.js';
import { presenceKey } from './derived-entries.js';
import { TemporaryError, decodeRow } from './rows.js';

/** Every reason of {@link renameIn} ends with this text. */
export const RENAME_REASON = 'which its value would fit';

/** Returns undefined for a scan of 0.1.11, which stores no outline. */
export function storedOutline(keyspace: Keyspace, scan: Scan | undefined): Outline | undefined {
  const text = scan && keyspace.get(presenceKey(scan));
  return text ? (JSON.parse(text) as Outline) : undefined;
}

/** The renames that are possible before any row has been compared with a new schema. */
export function initialRenames(
  keyspace: Keyspace,
  table: CatalogTable,
  schema: TableSchema,
): PossibleRename[] {
  const before = storedOutline(keyspace, baselineOf(table));
  const unfinished = table.derived?.filter(isScan).flatMap((scan) => storedOutline(keyspace, scan) ?? []);
  return before === undefined ? [] : possibleRenames(before, unfinished ?? [], outlineOf(schema));
}

/**
 * Returns the renames that a row does not refute, or `renames` itself if it refutes none.
 * @param row without its defaults
 */
export function unrefuted(
  { fit }: TableSchema,
  renames: readonly PossibleRename[],
  row: unknown,
): readonly PossibleRename[] {
  const left = renames.map(({ from, to }) => {
    const values = valuesAt(row, from).filter(isValue);
    const fits = (name: string): boolean => {
      const title = titleOfPath([...from.slice(0, -1), name]);
      const field = fit!.fields.find(({ path }) => titleOfPath(path) === title)!;
      return values.every((value) => field.accepts(value));
    };
    return { from, to: values.length === 0 ? to : to.filter(fits) };
  });
  const isSame = left.every(({ to }, at) => to.length === renames[at]!.to.length);
  return isSame ? renames : left.filter(({ to }) => to.length > 0);
}

/**
 * Says which value of the row handlers would miss if a field has been renamed, or returns undefined.
 * @param row without its defaults
 */
export function renameIn(
  schema: TableSchema,
  renames: readonly PossibleRename[],
  row: unknown,
): string | undefined {
  for (const { from, to } of unrefuted(schema, renames, row))
    for (const holder of holdersOf(row, from)) {
      const missing = to.filter((name) => ownField(holder, name) === undefined);
      if (missing.length > 0 && isValue(ownField(holder, from.at(-1)!)))
        return `${titleOfPath(from)} has been removed, and the row lacks the new field ${missing.join(' or ')}, ${RENAME_REASON}`;
    }
  return undefined;
}

/** The row as the previous code has read it, as far as this code has removed fields. It has none of this code's defaults. */
export function withAbandonedDefaults(schema: TableSchema, table: CatalogTable, stored: string): unknown {
  const row = decodeRow(schema, stored);
  addDefaults(abandonedDefaults(schema, table), row);
  return row;
}

/** Says which default the row would lose because this code has made its field optional, or returns undefined. */
export function lostDefaultIn(schema: TableSchema, table: CatalogTable, stored: string): string | undefined {
  const lost = abandonedDefaults(schema, table).find(
    (each) =>
      schema.fit!.fields.some(({ path }) => titleOfPath(path) === titleOfPath(each.path)) &&
      lacksDefault(
        [each],
        attempt(() => decodeRow(schema, stored)),
      ),
  );
  return (
    lost &&
    `${titleOfPath(lost.path)} would lose its default, which is stored only when all voters are present and no migration is pending`
  );
}

/** @throws TemporaryError if a ring member could not read the stored row */
export function checkRequired(schema: TableSchema, required: readonly Requirement[], stored: string): void {
  for (const { path, shape } of required)
    if (valuesAt(decodeRow(schema, stored, shape), path).includes(undefined))
      throw new TemporaryError(
        `a row of ${schema.name} lacks ${titleOfPath(path)}, which nodes with the earlier code still require`,
      );
}

/** A null is no evidence, because the new field may express the absence of a value in another way. */
function isValue(value: unknown): boolean {
  return value !== undefined && value !== null;
}
