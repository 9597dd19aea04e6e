/*
 * A row is a value, but a command may change it through any object that it has received from `get` or passed to `set`.
 * Each of these objects is a handle of the row.
 */
import { isDeepStrictEqual } from 'node:util';
import { decodeKey } from '../storage/keys.js';
import { isContainer } from '../wire/leaf.js';
import { storedRow } from './rows.js';

/** The encoded values of a row in each stored index of its table. */
export type Indexed = readonly (string | undefined)[];

export interface Handle {
  readonly row: HeldRow;
  readonly value: unknown;
  /** The encoded value when it was last saved. If the row is different now, another handle has changed the row. */
  encoded: string;
}

export interface HeldRow {
  readonly table: string;
  readonly key: string;
  /** The stored row before this transaction has changed it. */
  readonly original: string | undefined;
  /** The row as the write set has it, and the same row encoded in this code's shape. */
  stored: string | undefined;
  encoded: string;
  indexed: Indexed | undefined;
  /** If the handler has called `set`, the first handle is the object that it passed. */
  readonly handles: Handle[];
  /** The objects within that first handle, and its encoded value, at the time of `set`. */
  given: { readonly parts: readonly object[]; readonly encoded: string } | undefined;
  /** The value that was saved last, or undefined if the row is unchanged. */
  written: unknown;
}

export function titleOf({ table, key }: Pick<HeldRow, 'table' | 'key'>): string {
  return `the row ${JSON.stringify(decodeKey(key))} of ${table}`;
}

/** Lists all objects within checked plain data, in an order that serialising preserves. */
export function partsOf(value: unknown, parts: object[] = []): object[] {
  if (typeof value !== 'object' || value === null) return parts;
  parts.push(value);
  if (!isContainer(value)) return parts;
  for (const part of Symbol.iterator in value ? (value as Iterable<unknown>) : Object.values(value))
    partsOf(part, parts);
  return parts;
}

/**
 * Refuses a change that was made after `set` to an object which two rows share. The handler may have meant either row.
 * @throws TypeError
 */
export function refuseSharedChanges(tables: readonly { readonly rows: Iterable<HeldRow> }[]): void {
  const changed = new Map<object, HeldRow>();
  for (const { rows } of tables)
    for (const row of rows) {
      if (row.given === undefined || row.given.encoded === row.handles[0]!.encoded) continue;
      const before = partsOf(storedRow(row.given.encoded));
      row.given.parts.forEach((part, at) => {
        if (!changed.has(part) && !isDeepStrictEqual(part, before[at])) changed.set(part, row);
      });
    }
  if (changed.size === 0) return;
  for (const { rows } of tables)
    for (const row of rows)
      for (const part of row.handles.flatMap(({ value }) => partsOf(value))) {
        const first = changed.get(part);
        if (first !== undefined && (first.table !== row.table || first.key !== row.key))
          throw new TypeError(
            `${titleOf(first)} and ${titleOf(row)} share an object that was changed after "set": pass a copy to "set", such as structuredClone(row)`,
          );
      }
}
