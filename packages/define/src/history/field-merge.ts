import { isDeepStrictEqual } from 'node:util';
import { isPlainObject } from '../definition/structure.js';
import { encodeRow, shapeOf, storedRow } from '../handlers/rows.js';
import type { Edit } from './key-histories.js';

type Fields = Record<string, unknown>;

export interface MergedRow {
  readonly text: string;
  /** The fields that keep a chosen call's effect, each with the edit that has changed it since. */
  readonly kept: ReadonlyMap<string, Edit>;
}

/**
 * Takes back the top-level fields that chosen calls have changed, unless another call has changed them since. Returns
 * undefined if the row was added or deleted, is not an object, or could not be migrated.
 */
export function mergeFields(edits: readonly Edit[]): MergedRow | undefined {
  const present = edits.at(-1)!.is;
  const fieldsOf = (text: string | undefined): Map<string, unknown> | undefined => {
    if (text === undefined || present === undefined || shapeOf(text) !== shapeOf(present)) return undefined;
    const row = storedRow(text);
    return isPlainObject(row) ? new Map(Object.entries(row as Fields)) : undefined;
  };
  const row = fieldsOf(present);
  if (row === undefined) return undefined;
  const changedBy = new Map<string, Edit>();
  const kept = new Map<string, Edit>();
  for (const edit of edits.toReversed()) {
    const [before, after] = [fieldsOf(edit.was), fieldsOf(edit.is)];
    if (before === undefined || after === undefined) return undefined;
    for (const field of new Set([...before.keys(), ...after.keys()])) {
      if (hasSame(field, before, after)) continue;
      const later = changedBy.get(field);
      if (!edit.isChosen) changedBy.set(field, edit);
      else if (later === undefined && before.has(field)) row.set(field, before.get(field));
      else if (later === undefined) row.delete(field);
      // An earlier run of the same undo has put this field back.
      else if (later.undoes !== undefined && hasSame(field, before, row)) kept.delete(field);
      else kept.set(field, later);
    }
  }
  return { text: encodeRow(Object.fromEntries(row), shapeOf(present!)), kept };
}

function hasSame(field: string, a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): boolean {
  return a.has(field) === b.has(field) && isDeepStrictEqual(a.get(field), b.get(field));
}
