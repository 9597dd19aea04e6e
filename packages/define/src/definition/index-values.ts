import { attempt } from '@coterie/contract';
import { encodePart } from '../storage/keys.js';
import type { IndexSchema } from './index-schema.js';

/** Stands for a null in an index with `nulls: 'first'`. Its tag sorts before the tags of all keys. */
export const NULL_PART = 'a\x01';

/**
 * Encodes a row's indexed values. Returns undefined if the row is not in the index.
 * @throws TypeError for a field that cannot be a key
 */
export function indexValues(index: IndexSchema, row: unknown): string | undefined {
  let values = '';
  for (const field of index.fields) {
    try {
      const value = fieldOf(index, row, field) ?? null;
      if (value === null && (values === '' || index.nulls !== 'first')) return undefined;
      values += value === null ? NULL_PART : encodePart(value);
    } catch (cause) {
      throw new TypeError(`the indexed field ${field}: ${(cause as Error).message}`, { cause });
    }
  }
  return values;
}

/** Whether no other row may have these encoded values. As in SQL, a null equals nothing. */
export function mustBeUnique({ unique }: IndexSchema, values: string | undefined): values is string {
  return unique && values !== undefined && !values.includes(`\x01${NULL_PART}`);
}

/** @throws TypeError if a null would hide the row from an index whose definition makes no choice about that */
export function refuseHidden(index: IndexSchema, row: unknown): void {
  const { fields, nulls } = index;
  if (nulls !== undefined || fields.length === 1) return;
  const at = fields.findIndex((field) => (fieldOf(index, row, field) ?? null) === null);
  if (at > 0)
    throw new TypeError(
      `${fields[at]} is null or missing, so the index on ${fields.join(', ')} would not list the row. Add { nulls: 'first' } to the index to list such rows, or { nulls: 'omit' } to leave them out`,
    );
}

/**
 * Returns the row's field of this name, or else follows the name as a path.
 * @throws TypeError if the path leads through a collection, which has many values for it
 */
export function fieldOf({ hasPaths }: Pick<IndexSchema, 'hasPaths'>, row: unknown, field: string): unknown {
  if (typeof row !== 'object' || row === null) return undefined;
  if (Object.hasOwn(row, field)) return (row as Record<string, unknown>)[field];
  return hasPaths === true ? field.split('.').reduce(step, row) : undefined;
}

/** Like {@link fieldOf}, for any name. A path that leads through a collection has no value. */
export function valueAt(row: unknown, field: string): unknown {
  return attempt(() => fieldOf({ hasPaths: true }, row, field));
}

function step(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  if (Object.hasOwn(value, name)) return (value as Record<string, unknown>)[name];
  if (Symbol.iterator in value && !/^\d+$/.test(name))
    throw new TypeError('a path cannot lead through an array, a Map or a Set');
  return undefined;
}
