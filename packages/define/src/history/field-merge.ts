/* Takes back single top-level fields of a row. The plan does that, and the node does it again if the row has changed since. */
import { isPlainObject } from '../definition/structure.js';
import { encodeRow, shapeOf, storedRow } from '../handlers/rows.js';
import type { UndoneFields } from '../wire/repair.js';
import { writeUnshared } from '../wire/values.js';
import type { Edit } from './key-histories.js';
import { digestOf } from './row-digest.js';

type Fields = ReadonlyMap<string, unknown>;

/** Appears among the names of the fields that stay. */
const ORDER = 'the order of the fields';

export interface MergedRow {
  readonly text: string;
  /** The fields that keep a chosen call's effect, each with the edit that has changed it since. */
  readonly kept: ReadonlyMap<string, Edit>;
}

/**
 * Takes back the top-level fields that chosen calls have changed, unless another call has changed them since. Their order
 * counts as one more field. Returns undefined if the row was added or deleted, is not an object, or could not be migrated.
 */
export function mergeFields(edits: readonly Edit[]): MergedRow | undefined {
  const present = edits.at(-1)!.is;
  let row = fieldsOf(present, present);
  if (row === undefined) return undefined;
  const changedBy = new Map<string, Edit>();
  let reorderedBy: Edit | undefined;
  const kept = new Map<string, Edit>();
  for (const edit of edits.toReversed()) {
    const [before, after] = [fieldsOf(edit.was, present), fieldsOf(edit.is, present)];
    if (before === undefined || after === undefined) return undefined;
    const changed = changedFields(before, after);
    if (!edit.isChosen) {
      for (const field of changed) changedBy.set(field, edit);
      if (!isInOrder(before, after)) reorderedBy = edit;
      continue;
    }
    const free = changed.filter((field) => !changedBy.has(field));
    for (const field of changed) {
      const later = changedBy.get(field);
      if (later === undefined) continue;
      // An earlier run of the same undo has put this field back.
      if (later.undoes !== undefined && hasSame(field, before, row)) kept.delete(field);
      else kept.set(field, later);
    }
    const keepsOrder = reorderedBy !== undefined && !isInOrder(before, row);
    if (!keepsOrder) kept.delete(ORDER);
    else if (!isInOrder(before, after)) kept.set(ORDER, reorderedBy!);
    row = withFields(row, before, free, !keepsOrder);
  }
  return { text: textOf(row, present!), kept };
}

/** Describes how a row goes from `was` to `is`. Returns undefined unless both are objects of the same shape. */
export function fieldsToUndo(was: string | undefined, is: string | undefined): UndoneFields | undefined {
  const [planned, wanted] = [fieldsOf(was, is), fieldsOf(is, is)];
  if (planned === undefined || wanted === undefined) return undefined;
  const names = changedFields(planned, wanted);
  return { names, values: valuesDigest(planned, names), order: orderDigest(planned, wanted) };
}

/** Returns the present row with the given fields of the wanted one, or undefined if one of them has changed meanwhile. */
export function undoFields(present: string | undefined, is: string, fields: UndoneFields): unknown {
  const [row, wanted] = [fieldsOf(present, is), fieldsOf(is, is)];
  if (row === undefined || wanted === undefined || valuesDigest(row, fields.names) !== fields.values)
    return undefined;
  const hasPlannedOrder = orderDigest(row, wanted) === fields.order;
  return storedRow(textOf(withFields(row, wanted, fields.names, hasPlannedOrder), is));
}

/** Returns undefined unless the row is an object in the shape of `model`. */
function fieldsOf(text: string | undefined, model: string | undefined): Fields | undefined {
  if (text === undefined || model === undefined || shapeOf(text) !== shapeOf(model)) return undefined;
  const row = storedRow(text);
  return isPlainObject(row) ? new Map(Object.entries(row as object)) : undefined;
}

function textOf(row: Fields, model: string): string {
  return encodeRow(Object.fromEntries(row), shapeOf(model));
}

function changedFields(a: Fields, b: Fields): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((field) => !hasSame(field, a, b));
}

function hasSame(field: string, a: Fields, b: Fields): boolean {
  if (a.has(field) !== b.has(field)) return false;
  // Unlike a deep comparison, the text shows the order in a Set, a Map and an object.
  return Object.is(a.get(field), b.get(field)) || valueText(a, field) === valueText(b, field);
}

function valueText(row: Fields, field: string): string {
  return row.has(field) ? writeUnshared(row.get(field)) : '';
}

function valuesDigest(row: Fields, names: readonly string[]): string {
  return digestOf(names.map((field) => valueText(row, field)).join('\n'));
}

/** The order of those fields of `row` that `other` has too. */
function orderOf(row: Fields, other: Fields): string {
  return JSON.stringify([...row.keys()].filter((field) => other.has(field)));
}

function orderDigest(row: Fields, other: Fields): string {
  return digestOf(orderOf(row, other));
}

function isInOrder(a: Fields, b: Fields): boolean {
  return orderOf(a, b) === orderOf(b, a);
}

/** Returns the row with these fields as `source` has them, and optionally with the order of `source`. */
function withFields(row: Fields, source: Fields, names: readonly string[], takesOrder: boolean): Fields {
  const merged = new Map(row);
  for (const field of names)
    if (source.has(field)) merged.set(field, source.get(field));
    else merged.delete(field);
  if (!takesOrder) return merged;
  // The fields that `source` lacks keep their places.
  const known = [...source.keys()].filter((field) => merged.has(field));
  const ranks = new Map(known.map((field, at) => [field, at]));
  const slots = known.filter((field) => row.has(field)).values();
  const order: string[] = [];
  let next = 0;
  const takeUpTo = (end: number): void => {
    while (next < end) order.push(known[next++]!);
  };
  for (const field of row.keys())
    if (ranks.has(field)) takeUpTo(ranks.get(slots.next().value!)! + 1);
    else if (merged.has(field)) order.push(field);
  takeUpTo(known.length);
  return new Map(order.map((field) => [field, merged.get(field)]));
}
