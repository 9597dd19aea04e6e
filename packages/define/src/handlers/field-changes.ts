/*
 * Compares rows with the fields that an unproven schema has removed.
 */
import { attempt } from '@coterie/contract';
import { addDefaults, lacksDefault } from '../definition/defaults.js';
import { abandonedDefaults } from '../definition/recorded-defaults.js';
import type { CatalogTable } from '../definition/catalog.js';
import { hashOf } from '../definition/digest.js';
import { holdersOf, ownField, titleOfPath, valuesAt } from '../definition/field-paths.js';
import { outlineOf, possibleRenames, type Outline } from '../definition/outline.js';
import type { DeclaredField } from '../definition/row-fit.js';
import {
  baselineOf,
  isScan,
  scanOf,
  type PossibleRename,
  type Requirement,
  type Scan,
} from '../definition/scans.js';
import { isPlainObject, type Path } from '../definition/structure.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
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
  const own = outlineOf(schema);
  const unfinished =
    table.derived?.filter(isScan).flatMap((scan) => storedOutline(keyspace, scan) ?? []) ?? [];
  // No outline has been that of all members, so any other one may be the previous one.
  if (before === undefined) return unfinished.flatMap((other) => possibleRenames(other, [], own));
  const renames = possibleRenames(before, unfinished, own);
  const { shape, pending } = before;
  // The earlier check holds only for the migrations that it has seen.
  const isEdited =
    pending && table.oldestShape < shape && pending.migrations !== hashOfMigrations(schema, shape);
  return isEdited ? [...renames, ...possibleRenames(pending.origin, [], own)] : renames;
}

/** Completes the scan that has just been added for this schema, and the scans that could not know of it. */
export function relateScan(writes: WriteSet, table: CatalogTable, schema: TableSchema): void {
  const scan = scanOf(table, schema.fit?.digest);
  if (scan === undefined) return;
  const before = storedOutline(writes, baselineOf(table));
  const own = outlineOf(schema);
  if (before !== undefined) {
    const origin = table.oldestShape < before.shape ? before.pending?.origin : before;
    if (origin === undefined || origin.shape >= own.shape || table.oldestShape >= own.shape) return;
    const { shape, fields } = origin;
    const pending = { origin: { shape, fields }, migrations: hashOfMigrations(schema, own.shape) };
    return writes.set(presenceKey(scan), JSON.stringify({ ...own, pending }));
  }
  for (const other of table.derived as Scan[]) {
    const theirs = other.isUnproven === true ? storedOutline(writes, other) : undefined;
    const renames = theirs ? possibleRenames(own, [], theirs) : [];
    if (renames.length > 0) other.renames = [...(other.renames ?? []), ...renames];
  }
}

function hashOfMigrations({ migrations }: TableSchema, shape: number): string {
  return hashOf(JSON.stringify(migrations.slice(0, shape).map(({ up }) => String(up))));
}

/**
 * Returns the renames that a row does not refute, or `renames` itself if it refutes none.
 * @param row without its defaults
 */
export function unrefuted(
  schema: TableSchema,
  renames: readonly PossibleRename[],
  row: unknown,
): readonly PossibleRename[] {
  const left = renames.map(({ from, to }) => {
    const holders = holdersLosing(schema, row, from);
    const fits = (name: string): boolean => {
      const field = fieldAt(schema, [...from.slice(0, -1), name])!;
      // A rename may come with a tighter rule, so only a value of another type refutes it.
      return holders.every(
        (holder) =>
          field.admitsTypeOf(ownField(holder, from.at(-1)!)) ||
          wouldTake(schema, field, from, holder) ||
          field.isForeignTo(holder),
      );
    };
    return { from, to: holders.length === 0 ? to : to.filter(fits) };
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
    for (const holder of holdersLosing(schema, row, from)) {
      const missing = to.filter((name) => {
        const field = fieldAt(schema, [...from.slice(0, -1), name])!;
        return (
          ownField(holder, name) === undefined &&
          wouldTake(schema, field, from, holder) &&
          !field.isForeignTo(holder)
        );
      });
      if (missing.length > 0)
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

/** The objects of a row that have a value in a removed field. Other branches of a union may still have that field. */
function holdersLosing(schema: TableSchema, row: unknown, path: Path): Record<string, unknown>[] {
  return holdersOf(row, path).filter(
    (holder) =>
      isValue(ownField(holder, path.at(-1)!)) && fieldAt(schema, path)?.isForeignTo(holder) !== false,
  );
}

/** Whether a new field fits a removed value, also if a field has only moved into a new object or out of a removed one. */
function wouldTake(
  schema: TableSchema,
  field: DeclaredField,
  from: Path,
  holder: Record<string, unknown>,
): boolean {
  const value = ownField(holder, from.at(-1)!);
  const inner = isPlainObject(value) ? ownField(value, field.path.at(-1)!) : undefined;
  return (
    field.accepts(value) ||
    fieldAt(schema, [...field.path, from.at(-1)!])?.accepts(value) === true ||
    (isValue(inner) && field.accepts(inner))
  );
}

function fieldAt({ fit }: TableSchema, wanted: Path): DeclaredField | undefined {
  return fit!.fields.find(
    ({ path }) => path.length === wanted.length && path.every((step, at) => step === wanted[at]),
  );
}

/** A null is no evidence, because the new field may express the absence of a value in another way. */
function isValue(value: unknown): boolean {
  return value !== undefined && value !== null;
}
