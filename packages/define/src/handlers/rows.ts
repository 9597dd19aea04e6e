import { isDeepStrictEqual } from 'node:util';
import { describe } from './invocation.js';
import { isOutOfRoom } from '../wire/limit-error.js';
import { decodeKey } from '../storage/keys.js';
import { prototypeOf } from '../wire/prototype.js';
import { parseValue, writeValue } from '../wire/values.js';
import type { TableSchema } from '../definition/table-schema.js';

/* A stored row is the number of its shape, unless that is 0, and its value. */

/**
 * A failure that can clear up without a change of the call, for example by a migration. A timer that gets one
 * is retried.
 */
export class TemporaryError extends Error {}

export function isTemporary(error: unknown): boolean {
  return error instanceof TemporaryError || isOutOfRoom(error);
}

/** Names the row with this encoded key in what `work` throws. */
export function inRow(key: string, work: () => void): void {
  try {
    work();
  } catch (cause) {
    throw new Error(`row ${JSON.stringify(decodeKey(key))}: ${describe(cause).message}`, { cause });
  }
}

export function shapeOf(stored: string): number {
  return stored[0]! >= '1' && stored[0]! <= '9' ? parseInt(stored, 10) : 0;
}

/** The row in the shape in which it is stored. */
export function storedRow(stored: string): unknown {
  const shape = shapeOf(stored);
  return parseValue(shape === 0 ? stored : stored.slice(`${shape}`.length));
}

/** The row in a later shape, by default that of this code. @throws what a migration throws */
export function decodeRow(schema: TableSchema, stored: string, shape = schema.shape): unknown {
  return upgradeRow(schema, storedRow(stored), shapeOf(stored), shape);
}

/** @throws what a migration throws */
export function upgradeRow(schema: TableSchema, row: unknown, from: number, to = schema.shape): unknown {
  for (let at = from; at < to; at++) {
    const { up, keeps = [] } = schema.migrations[at]!;
    const kept = (): unknown[] => keeps.map((field) => (row as Record<string, unknown> | null)?.[field]);
    const before = kept();
    row = up(row as never);
    if (row === undefined) throw new TypeError(`migration ${at + 1} of ${schema.name} returns no row`);
    if (keeps.length > 0 && !isDeepStrictEqual(before, kept()))
      throw new TypeError(`migration ${at + 1} of ${schema.name} changes a field that it "keeps"`);
  }
  return row;
}

/** @throws Error unless the row is plain data within the limits */
export function encodeRow(row: unknown, shape: number): string {
  if (row === undefined) throw new TypeError('a row cannot be undefined');
  return shape === 0 ? writeValue(row) : shape + writeValue(row);
}

/**
 * Converts a row from this code's shape to an earlier one.
 * @throws TemporaryError if that would lose data
 */
export function downgradeRow(schema: TableSchema, encoded: string, shape: number): string {
  let row = storedRow(encoded);
  for (let at = schema.shape - 1; at >= shape; at--) row = schema.migrations[at]!.down(row as never);
  const stored = encodeRow(row, shape);
  if (isDeepStrictEqual(defined(decodeRow(schema, stored)), defined(storedRow(encoded)))) return stored;
  throw new TemporaryError(
    `a row of ${schema.name} does not fit the earlier shape, which is in force until "migrate" is called`,
  );
}

/** A migration that copies an absent field makes it undefined, which loses nothing. */
function defined(row: unknown): unknown {
  if (row === null || typeof row !== 'object' || prototypeOf(row) !== Object.prototype) return row;
  return Object.fromEntries(
    Object.entries(row).flatMap(([key, value]) => (value === undefined ? [] : [[key, defined(value)]])),
  );
}
