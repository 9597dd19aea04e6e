/*
 * How a stored row relates to the schema of this code: the defaults that it lacks, and whether it fits.
 */
import { attempt } from '@coterie/contract';
import { addDefaults } from '../definition/defaults.js';
import { valueAt } from '../definition/index-values.js';
import type { TableSchema } from '../definition/table-schema.js';
import { decodeKey, encodeKey } from '../storage/keys.js';
import { describe } from './invocation.js';
import { decodeRow, downgradeRow, encodeRow, shapeOf, storedRow } from './rows.js';

/** The row as handlers see it. @throws what a migration throws */
export function readRow(schema: TableSchema, stored: string): unknown {
  const row = decodeRow(schema, stored);
  if (schema.fit !== undefined) addDefaults(schema.fit.defaults, row);
  return row;
}

/**
 * Returns the stored row with its defaults, in the given shape, or `stored` itself if it lacks none.
 * @throws what a migration throws, or TemporaryError if that shape cannot hold a default
 */
export function withDefaults(schema: TableSchema, stored: string, shape: number): string {
  const row = decodeRow(schema, stored);
  if (!addDefaults(schema.fit?.defaults, row)) return stored;
  const encoded = encodeRow(row, schema.shape);
  return shape === schema.shape ? encoded : downgradeRow(schema, encoded, shape);
}

/** @throws TypeError if the table declares its key, and the row belongs under another one */
export function checkKey({ key: fields }: TableSchema, key: string, row: unknown): void {
  if (fields === undefined) return;
  const parts = fields.map((field) => valueAt(row, field));
  const own = parts.length === 1 ? parts[0] : parts;
  const encoded = attempt(() => encodeKey(own));
  // One field that is an array must not pass for a tuple.
  if (encoded === key && !Array.isArray(parts[0])) return;
  const value =
    encoded === undefined ? 'which cannot form a key' : `which is ${JSON.stringify(decodeKey(encoded))}`;
  throw new TypeError(`its key must be its ${fields.join(' and ')}, ${value}`);
}

/**
 * A stored row may have any unknown field, except one that a migration has added.
 * @param row the result of {@link readRow}, if the caller has it
 * @throws what a migration throws, or TypeError if the row does not fit
 */
export function checkStored(
  schema: TableSchema,
  key: string,
  stored: string,
  row = readRow(schema, stored),
): void {
  let before = shapeOf(stored) === schema.shape ? row : undefined;
  schema.check?.(row, () => (before ??= storedRow(stored)));
  checkKey(schema, key, row);
}

/** Returns why the stored row does not fit, or undefined if it does. */
export function faultOf(schema: TableSchema, key: string, stored: string, row?: unknown): string | undefined {
  try {
    return void checkStored(schema, key, stored, row);
  } catch (error) {
    return describe(error).message;
  }
}
