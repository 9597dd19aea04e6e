/* A command holds each row that it has read or set as one object, which it may change in place. */
import { isDeepStrictEqual } from 'node:util';
import { decodeKey } from '../storage/keys.js';
import { partsOf } from './parts.js';
import { storedRow } from './rows.js';

/** The encoded values of a row in each stored index of its table. */
export type Indexed = readonly (string | undefined)[];

export interface RowValue {
  readonly table: string;
  readonly key: string;
  readonly value: unknown;
}

export interface HeldRow extends RowValue {
  /** Undefined once the row has been deleted. */
  value: unknown;
  /** The stored row before this transaction has changed it. */
  readonly original: string | undefined;
  /** The row as the write set has it, and the same row encoded in this code's shape. */
  stored: string | undefined;
  encoded: string;
  indexed: Indexed | undefined;
  /** The last call of `set`, until `get` has returned its object. */
  given: Given | undefined;
  isWritten: boolean;
}

/** An object as it was when the handler passed it to `set`. */
export interface Given {
  readonly row: HeldRow;
  readonly parts: readonly object[];
  readonly encoded: string;
  /** Counts the calls of `set` in the transaction. */
  readonly number: number;
  /** The object that the row had before this call, if the handler may hold it. */
  readonly previous: unknown;
}

/** An object that a row has, or that it had until the call of `set` with the number `until`. */
export type Holder = RowValue & { readonly until?: number };

export const PASS_A_COPY = 'pass a copy to "set", such as structuredClone(row)';

export function titleOf({ table, key }: RowValue): string {
  return `the row ${JSON.stringify(decodeKey(key))} of ${table}`;
}

export function isCurrent(given: Given): boolean {
  return given.row.given === given;
}

function isSameRow(a: RowValue, b: RowValue): boolean {
  return a.table === b.table && a.key === b.key;
}

/**
 * Refuses a change that was made after `set` to an object which two rows share. The handler may have meant either row.
 * @throws TypeError
 */
export function refuseSharedChanges(givens: Iterable<Given>, holders: () => Iterable<Holder>): void {
  const changed = new Map<object, Given>();
  for (const given of givens) {
    if (given.encoded === given.row.encoded || given.row.value === undefined) continue;
    const before = partsOf(storedRow(given.encoded));
    given.parts.forEach((part, at) => {
      if (!changed.has(part) && !isDeepStrictEqual(part, before[at])) changed.set(part, given);
    });
  }
  if (changed.size === 0) return;
  for (const holder of holders())
    for (const part of partsOf(holder.value)) {
      const given = changed.get(part);
      if (given !== undefined && !isSameRow(given.row, holder) && given.number < (holder.until ?? Infinity))
        throw new TypeError(
          `${titleOf(given.row)} and ${titleOf(holder)} share an object that was changed after "set": ${PASS_A_COPY}`,
        );
    }
}
