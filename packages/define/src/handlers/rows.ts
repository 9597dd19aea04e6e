import { isDeepStrictEqual } from 'node:util';
import { describe } from './invocation.js';
import { isSameData } from './same-data.js';
import { isOutOfRoom } from '../wire/limit-error.js';
import { decodeKey } from '../storage/keys.js';
import { inProgramRealm, prototypeOf } from '../wire/prototype.js';
import { copyOf, parseValue, writeUnshared } from '../wire/values.js';
import { valueAt } from '../definition/index-values.js';
import type { RowMigration } from '../definition/table.js';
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

/**
 * The row in the shape in which it is stored. 0.1.9 stored shared objects as such, and they become copies here.
 * @param onCopied called if {@link encodeRow} may therefore return another text than `stored`
 */
export function storedRow(stored: string, onCopied?: () => void): unknown {
  const shape = shapeOf(stored);
  let isShared = false;
  const row = parseValue(shape === 0 ? stored : stored.slice(`${shape}`.length), () => (isShared = true));
  if (!isShared) return row;
  onCopied?.();
  return inProgramRealm(copyOf(row));
}

/** The row in a later shape, by default that of this code. @throws what a migration throws */
export function decodeRow(schema: TableSchema, stored: string, shape = schema.shape): unknown {
  return upgradeRow(schema, storedRow(stored), shapeOf(stored), shape);
}

/** The migrations that have given the same result twice in this thread. */
const repeatable = new WeakSet<RowMigration>();
/** Bounds the wait for the next millisecond, because a test may have stopped the clock. */
const MAX_CLOCK_READS = 100_000;

/**
 * @param runsTwice whether to run each migration twice, as its first use always does
 * @throws what a migration throws, or TypeError if it would destroy the row or is not pure
 */
export function upgradeRow(
  schema: TableSchema,
  row: unknown,
  from: number,
  to = schema.shape,
  runsTwice = false,
): unknown {
  for (let at = from; at < to; at++) {
    const migration = schema.migrations[at]!;
    const { up, keeps = [] } = migration;
    const fault = (what: string): TypeError => new TypeError(`migration ${at + 1} of ${schema.name} ${what}`);
    const isFirst = !repeatable.has(migration);
    const copy = isFirst || runsTwice ? inProgramRealm(copyOf(row)) : undefined;
    const wasNull = row === null;
    const before = keeps.map((field) => copyOf(valueAt(row, field)));
    try {
      row = up(row as never);
    } catch (cause) {
      throw new Error(`${describe(cause).message} (in migration ${at + 1} of ${schema.name})`, { cause });
    }
    if (row === undefined) throw fault('returns no row');
    if (row === null && !wasNull)
      throw fault('returns null, which would destroy the row: delete rows in a command');
    if (keeps.some((field, at) => !isSameData(before[at], valueAt(row, field))))
      throw fault('changes a field that it "keeps"');
    if (copy === undefined) continue;
    // An `up` that reads the clock gives the same result within one millisecond.
    if (isFirst)
      for (let reads = 0, start = Date.now(); reads < MAX_CLOCK_READS && Date.now() === start;) reads++;
    if (!isSameData(row, up(copy as never)))
      throw fault('returns different results for the same row: "up" must not use random values or the time');
    repeatable.add(migration);
  }
  return row;
}

/** @throws Error unless the row is plain data within the limits */
export function encodeRow(row: unknown, shape: number): string {
  if (row === undefined) throw new TypeError('a row cannot be undefined');
  return shape === 0 ? writeUnshared(row) : shape + writeUnshared(row);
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
    `a row of ${schema.name} does not fit the earlier shape, which is in force until "migrate" is called: "down" followed by "up" does not restore the row`,
  );
}

/** A migration that copies an absent field makes it undefined, which loses nothing. */
function defined(row: unknown): unknown {
  if (row === null || typeof row !== 'object' || prototypeOf(row) !== Object.prototype) return row;
  return Object.fromEntries(
    Object.entries(row).flatMap(([key, value]) => (value === undefined ? [] : [[key, defined(value)]])),
  );
}
