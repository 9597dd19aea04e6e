/* Deletes or changes given rows, but only those that still match a filter. */
import { readRow } from '../../handlers/fitting.js';
import { refusing, schemaNamed } from '../../handlers/repaired-rows.js';
import { isPlainObject } from '../../definition/structure.js';
import type { TableSchema } from '../../definition/table-schema.js';
import type { Transaction } from '../../handlers/transaction.js';
import { encodeKey } from '../../storage/keys.js';
import type { Amendment, Load, LoadedRow } from '../../wire/index.js';
import { InvalidCallError } from '../../wire/limit-error.js';
import { matcherOf } from './search.js';

type Fields = Record<string, unknown>;

/** Returns the number of rows that it has deleted. */
export function deleteMatching(transaction: Transaction, schema: TableSchema, amendment: Amendment): number {
  const table = transaction.open(schema);
  return matching(transaction, schema, amendment).filter(({ encoded }) => table.delete(encoded)).length;
}

/** Returns the import that merges the fields into the matching rows. */
export function mergingLoad(
  transaction: Transaction,
  declared: readonly TableSchema[],
  amendment: Amendment,
): Load {
  const { table, change } = amendment;
  if (!isPlainObject(change)) throw new InvalidCallError('the fields to merge are an object');
  const schema = schemaNamed(declared, transaction.catalog, table);
  const open = transaction.open(schema);
  const rows = matching(transaction, schema, amendment).map(({ key, stored }) =>
    refusing((): LoadedRow => {
      const row = readRow(open.schema, stored);
      if (!isPlainObject(row))
        throw new TypeError(`a row of ${table} is no object, so it has no fields to change`);
      // The merged row would otherwise store a default in place of a value that may only have been renamed.
      const rename = open.renameIn(stored, (old) => merged(old as Fields, change));
      if (rename !== undefined) throw new TypeError(rename);
      return [key, merged(row, change)];
    }),
  );
  return { table, rows, replace: true };
}

function matching(
  transaction: Transaction,
  schema: TableSchema,
  { keys, where }: Amendment,
): { readonly key: unknown; readonly encoded: string; readonly stored: string }[] {
  if (!Array.isArray(keys) || !Array.isArray(where))
    throw new InvalidCallError('the keys and the conditions are lists');
  const table = transaction.open(schema);
  const matches = where.length === 0 ? () => true : matcherOf(table.schema, where);
  return keys.flatMap((key: unknown) => {
    const encoded = refusing(() => encodeKey(key));
    const stored = table.stored(encoded);
    return stored !== undefined && matches(stored) ? { key, encoded, stored } : [];
  });
}

/** Objects are merged at every level, and `undefined` removes a field. */
function merged(row: Fields, change: Fields): Fields {
  const fields = new Map(Object.entries(row));
  for (const [name, value] of Object.entries(change)) {
    const old = fields.get(name);
    if (value === undefined) fields.delete(name);
    else fields.set(name, isPlainObject(value) ? merged(isPlainObject(old) ? old : {}, value) : value);
  }
  return Object.fromEntries(fields);
}
