import { types } from 'node:util';
import { EACH, isPlainObject, type Path } from './structure.js';

/** A text that is equal for equal paths, in the notation of the messages about rows. */
export function titleOfPath(path: Path): string {
  const escaped = (name: string): string => name.replaceAll('~', '~0').replaceAll('/', '~1');
  return path.map((step) => `/${step === EACH ? '*' : escaped(step)}`).join('');
}

/** The objects of a row that have, or may have, the field at this path. */
export function holdersOf(row: unknown, path: Path): Record<string, unknown>[] {
  let parts = [row];
  for (const step of path.slice(0, -1))
    parts = parts.flatMap((part) => {
      if (step === EACH) return itemsOf(part);
      return isPlainObject(part) ? [ownField(part, step)] : [];
    });
  return parts.filter(isPlainObject);
}

function itemsOf(collection: unknown): unknown[] {
  if (isPlainObject(collection)) return Object.values(collection);
  const isIterable = Array.isArray(collection) || types.isSet(collection) || types.isMap(collection);
  return isIterable ? [...collection.values()] : [];
}

/** The values at a path, with undefined for each object that lacks the field. */
export function valuesAt(row: unknown, path: Path): unknown[] {
  return holdersOf(row, path).map((holder) => ownField(holder, path.at(-1)!));
}

export function ownField(holder: Record<string, unknown>, name: Path[number]): unknown {
  return Object.hasOwn(holder, name) ? holder[name] : undefined;
}
