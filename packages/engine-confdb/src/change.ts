import { CoterieError, CsError, type Database, type DatabaseValue } from '@coterie/sdk';
import { valueToBytes } from './value-bytes.js';

/** A change that a client can make to a key. */
export type Change =
  | { readonly kind: 'set'; readonly key: string; readonly value: DatabaseValue }
  | { readonly kind: 'delete'; readonly key: string }
  /** Adds `step` (i32) to an integer. */
  | { readonly kind: 'adjust'; readonly key: string; readonly step: number }
  /** Sets or deletes the key if it has the expected value. Undefined stands for a missing key. */
  | {
      readonly kind: 'exchange';
      readonly key: string;
      readonly expected: DatabaseValue | undefined;
      readonly value: DatabaseValue | undefined;
    };

/** Gets the answer for the client, and the value that the key had right after the change. */
export type ChangeDone = (error: CsError, value?: DatabaseValue) => void;

/**
 * Makes a change and returns the answer for the client: NAME_TOO_LONG for an invalid key, INVALID_PARAM for a value
 * that does not fit its type or for a step on a key that is not an integer, NOT_EXIST, or FAILED_OPERATION if the key
 * does not have the expected value. The answer depends only on the keys, so members with the same keys give the same
 * answer.
 */
export function apply(database: Database, change: Change): CsError {
  switch (change.kind) {
    case 'set':
      return set(database, change.key, change.value);
    case 'delete':
      return database.delete(change.key) ? CsError.OK : CsError.NOT_EXIST;
    case 'adjust': {
      const adjusted = database.adjust(change.key, change.step);
      if (adjusted === 'missing') return CsError.NOT_EXIST;
      return adjusted === 'done' ? CsError.OK : CsError.INVALID_PARAM;
    }
    case 'exchange': {
      const { key, expected, value } = change;
      if (!same(database.get(key), expected)) return CsError.FAILED_OPERATION;
      if (value) return set(database, key, value);
      database.delete(key);
      return CsError.OK;
    }
  }
}

function set(database: Database, key: string, value: DatabaseValue): CsError {
  try {
    database.set(key, value);
    return CsError.OK;
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    return error.code === 'COTERIE_E_DATABASE_KEY' ? CsError.NAME_TOO_LONG : CsError.INVALID_PARAM;
  }
}

function same(a: DatabaseValue | undefined, b: DatabaseValue | undefined): boolean {
  if (!a || !b) return a === b;
  return a.type === b.type && Buffer.compare(valueToBytes(a), valueToBytes(b)) === 0;
}
