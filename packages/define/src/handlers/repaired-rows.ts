import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';
import { describe } from './invocation.js';
import { InvalidCallError } from '../wire/limit-error.js';
import { encodeKey } from '../storage/keys.js';
import { allSchemas, named, type Catalog } from '../definition/catalog.js';
import { addDefaults } from '../definition/defaults.js';
import { isPlainObject } from '../definition/structure.js';
import { mismatchesAfter } from '../definition/value-check.js';
import { checkKey, readRow } from './fitting.js';
import { pathText } from './foreign-fields.js';
import { decodeRow, encodeRow, upgradeRow } from './rows.js';
import { storedIn, type TableSchema } from '../definition/table-schema.js';
import type { Transaction } from './transaction.js';
import type { Load } from '../wire/index.js';
import type { LoadCounts } from '../wire/repair-types.js';

const MAX_UNKNOWN_FIELDS = 20;
const MAX_FAULTS_OF_ROW = 50;

export const NO_ADMINISTRATOR = 'only root and the user of the node may repair data';

/**
 * Finds a table by its name in the code, or else by its stored name.
 * @throws InvalidCallError if there is no such table
 */
export function schemaNamed(declared: readonly TableSchema[], catalog: Catalog, name: string): TableSchema {
  const all = allSchemas(declared, catalog);
  const schema = named(declared, name) ?? storedIn(all, name);
  if (schema !== undefined) return schema;
  throw new InvalidCallError(noSuchTable(name, all));
}

export function noSuchTable(name: string, tables: readonly { readonly name: string }[]): string {
  const others = tables.length > 0 ? `, only ${tables.map((table) => table.name).join(', ')}` : '';
  return `there is no table "${String(name)}"${others}`;
}

/**
 * Rethrows errors as InvalidCallError, because an administrator's mistake is not a bug of the engine.
 * @param at the index of the row that `work` handles
 */
export function refusing<T>(work: () => T, at?: number): T {
  try {
    return work();
  } catch (cause) {
    const error = new InvalidCallError(describe(cause).message, { cause });
    throw Object.assign(error, at !== undefined && { at }, isConflict(cause) && { unique: cause.unique });
  }
}

function isConflict(error: unknown): error is { readonly unique: unknown } {
  return error instanceof Error && 'unique' in error;
}

/**
 * Writes rows through the migrations and indexes of this node's code.
 * With `isExact`, a row is also replaced if only the order of its parts differs.
 * @param written called for each row that is written
 * @param skipped if set, a row that does not fit the schema is left out, and each of its faults is passed to this
 * function, even if the table would keep its own row
 */
export function load(
  transaction: Transaction,
  declared: readonly TableSchema[],
  { table: name, rows, replace, keepUnknown, isExact }: Load & { readonly isExact?: boolean },
  written?: (at: number, row: unknown, old: string | undefined, schema: TableSchema) => void,
  skipped?: (at: number, reason: string) => void,
): LoadCounts {
  const schema = schemaNamed(declared, transaction.catalog, name);
  if (!declared.includes(schema))
    throw new InvalidCallError(`the code of this node does not declare ${name}`);
  const table = transaction.open(schema);
  const counts: LoadCounts = { added: 0, replaced: 0, unchanged: 0, kept: 0 };
  const unknownFields = new Set<string>();
  const keep = (path: readonly string[]): boolean => {
    if (unknownFields.size < MAX_UNKNOWN_FIELDS) unknownFields.add(pathText(path));
    return true;
  };
  // Only an export gives its rows a shape. Such a row was stored once, perhaps under another schema.
  const keeperOf = (at: number): typeof keep | undefined =>
    keepUnknown === true || rows[at]![2] !== undefined ? keep : undefined;
  const isSkipped = (
    key: string,
    stored: string | undefined,
    row: unknown,
    at: number,
    keeper = keeperOf(at),
  ): boolean => {
    if (skipped === undefined) return false;
    const faults = faultsOf(schema, key, row, () => stored && decodeRow(schema, stored), keeper);
    for (const fault of faults.slice(0, MAX_FAULTS_OF_ROW)) skipped(at, fault);
    return faults.length > 0;
  };
  const isSame = (a: unknown, b: unknown): boolean =>
    isExact === true ? encodeRow(a, 0) === encodeRow(b, 0) : isDeepStrictEqual(a, b);
  const write = (key: string, stored: string | undefined, row: unknown, at: number): void => {
    table.replace(key, stored, row, keeperOf(at));
    table.checkClaims();
  };
  /** The rows whose unique values a later row may give up. They are deleted meanwhile, so their old values are free. */
  const postponed = new Map<string, readonly [row: unknown, at: number]>();
  rows.forEach(([givenKey, given, shape = schema.shape], at) =>
    refusing(() => {
      if (!Number.isInteger(shape) || shape < 0 || shape > schema.shape)
        throw new RangeError(
          `the row has shape ${shape}, and the code of this node has ${schema.shape} migrations`,
        );
      const key = encodeKey(givenKey);
      const row = upgradeRow(schema, given, shape);
      addDefaults(schema.fit?.defaults, row);
      const stored = table.stored(key);
      if (stored !== undefined && attempt(() => isSame(readRow(table.schema, stored), row)))
        counts.unchanged++;
      else if (stored !== undefined && !replace) {
        // This row is not written, so its unknown fields are not listed as kept.
        if (!isSkipped(key, stored, row, at, keeperOf(at) && (() => true))) counts.kept++;
      } else if (!isSkipped(key, stored, row, at)) {
        postponed.delete(key);
        try {
          write(key, stored, row, at);
        } catch (error) {
          if (!replace || !isConflict(error)) throw error;
          table.delete(key);
          postponed.set(key, [row, at]);
        }
        counts[stored === undefined ? 'added' : 'replaced']++;
        written?.(at, row, stored, schema);
      }
    }, at),
  );
  for (const [key, [row, at]] of postponed) refusing(() => write(key, undefined, row, at), at);
  return unknownFields.size === 0 ? counts : { ...counts, unknownFields: [...unknownFields] };
}

/** Returns all reasons why a row does not fit its table, whereas a write names only the first one. */
function faultsOf(
  schema: TableSchema,
  key: string,
  row: unknown,
  stored: () => unknown,
  keeper: ((path: readonly string[]) => boolean) | undefined,
): string[] {
  const faults: string[] = [];
  const unknown = new Set<string>();
  const note = (path: readonly string[]): boolean => {
    unknown.add(`/${path.join('/')} is unknown to the schema`);
    return true;
  };
  try {
    schema.check?.(row, stored, keeper ?? note);
    checkKey(schema, key, row);
  } catch (error) {
    faults.push(...[error, ...mismatchesAfter(error)].map((each) => describe(each).message));
    // Unless the schema is strict, the check looks for unknown fields only in a row without other faults.
    if (keeper === undefined && isPlainObject(row)) {
      const old: object = Object(attempt(stored));
      for (const [name, value] of Object.entries(row))
        if (value !== undefined && schema.lacksField?.(name) === true && !Object.hasOwn(old, name))
          note([name]);
    }
  }
  return [...new Set([...faults, ...unknown])];
}
