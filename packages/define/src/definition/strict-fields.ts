/*
 * A strict schema refuses unknown fields itself, before the table can tell whether the row may keep them. So the schema
 * gets the row without those fields.
 */
import { isPlainObject, structureOf, type Described } from './structure.js';

type IsKept = (path: readonly string[]) => boolean;

/** Returns a function that copies a row without the unknown fields which it may keep, and which the schema would refuse. */
export function strictFieldRemover(json: object): (row: unknown, isKept: IsKept) => unknown {
  return hasStrictPart(json) ? (row, isKept) => without(row, json, [], isKept) : (row) => row;
}

function hasStrictPart(described: Described): boolean {
  const { fields, item, isStrict } = structureOf(described);
  return (
    (isStrict && fields !== undefined) ||
    [...Object.values(fields ?? {}), item ?? []].flat().some(hasStrictPart)
  );
}

function without(value: unknown, described: Described, path: readonly string[], isKept: IsKept): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const { fields, item, isStrict } = structureOf(described);
  if (Array.isArray(value))
    return item ? value.map((each, at) => without(each, item, [...path, `${at}`], isKept)) : value;
  if (fields === undefined || !isPlainObject(value)) return value;
  let copy: Record<string, unknown> | undefined;
  for (const [name, field] of Object.entries(value)) {
    if (!Object.hasOwn(fields, name)) {
      if (isStrict && isKept([...path, name])) delete (copy ??= { ...value })[name];
    } else if (typeof field === 'object') {
      const reduced = without(field, fields[name]!, [...path, name], isKept);
      if (reduced !== field) (copy ??= { ...value })[name] = reduced;
    }
  }
  return copy ?? value;
}
