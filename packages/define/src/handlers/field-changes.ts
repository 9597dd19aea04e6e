/*
 * Compares rows with the fields that an unproven schema has removed.
 */
import type { CatalogTable } from '../definition/catalog.js';
import { holdersOf, ownField, titleOfPath, valuesAt } from '../definition/field-paths.js';
import { outlineOf, possibleRenames, type Outline } from '../definition/outline.js';
import { baselineOf, type PossibleRename, type Requirement, type Scan } from '../definition/scans.js';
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
  return before === undefined ? [] : possibleRenames(before, outlineOf(schema));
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
