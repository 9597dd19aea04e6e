/*
 * A strict schema refuses unknown fields itself, before the table can tell whether the row may keep them. So the schema
 * gets the row without those fields.
 */
import { types } from 'node:util';
import type { Description } from './description.js';
import { isPlainObject, layerOf, layersOf, type Part } from './structure.js';

type IsKept = (path: readonly string[]) => boolean;

const applying = new WeakMap<Part, readonly Part[]>();

/** Returns a function that copies a row without the unknown fields which it may keep, and which the schema would refuse. */
export function strictFieldRemover({ root, parts }: Description): (row: unknown, isKept: IsKept) => unknown {
  return parts.some(({ isStrict }) => isStrict)
    ? (row, isKept) => without(row, [root], [], isKept)
    : (row) => row;
}

/** In a union, a field is unknown only if no branch declares it, so that no value escapes the rules of its branch. */
function without(value: unknown, outer: readonly Part[], path: readonly string[], isKept: IsKept): unknown {
  if (typeof value !== 'object' || value === null || outer.length === 0) return value;
  const parts = outer.length === 1 ? applyingWith(outer[0]!) : [...new Set(outer.flatMap(applyingWith))];
  const reducedItem = (each: unknown, at: number): unknown => {
    if (typeof each !== 'object') return each;
    const schemas = parts.flatMap(({ tuple, item }) => tuple?.[at] ?? item ?? []);
    return without(each, schemas, [...path, `${at}`], isKept);
  };
  if (Array.isArray(value)) return value.map(reducedItem);
  if (types.isSet(value)) return new Set(Array.from(value, reducedItem));
  if (types.isMap(value))
    return new Map(Array.from(value, ([key, each], at) => [key, reducedItem(each, at)]));
  if (!isPlainObject(value)) return value;
  const isStrict = parts.some((part) => part.isStrict);
  let copy: Record<string, unknown> | undefined;
  for (const [name, field] of Object.entries(value)) {
    if (typeof field !== 'object' && (!isStrict || parts.some(({ fields }) => fields?.has(name)))) continue;
    const schemas = parts.flatMap((part) => schemasOfField(part, name));
    if (schemas.length === 0) {
      if (isStrict && isKept([...path, name])) delete (copy ??= { ...value })[name];
    } else {
      const reduced = without(field, schemas, [...path, name], isKept);
      if (!Object.is(reduced, field)) (copy ??= { ...value })[name] = reduced;
    }
  }
  return copy ?? value;
}

function applyingWith(outer: Part): readonly Part[] {
  if (!applying.has(outer))
    applying.set(
      outer,
      layersOf([layerOf(outer)]).map(({ part }) => part),
    );
  return applying.get(outer)!;
}

function schemasOfField({ fields, patterns = [], rest }: Part, name: string): Part[] {
  const schemas = patterns.filter(([pattern]) => pattern.test(name)).map(([, part]) => part);
  const own = fields?.get(name) ?? (schemas.length === 0 ? rest : undefined);
  return own ? [own, ...schemas] : schemas;
}
