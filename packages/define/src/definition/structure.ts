/* Answers questions about the structure of a described schema. */
import { prototypeOf } from '../wire/prototype.js';
import type { Level } from './libraries/reader.js';

/** Stands for each item of an array or a Set, and for each value of a record or a Map. */
export const EACH = 0;
/** The number of paths through schemas that refer to each other grows exponentially. */
const MAX_PLACES = 10_000;

export type Path = readonly (string | typeof EACH)[];

/** Text that is equal in each process that runs the same code, around the parts that it refers to. */
export type Rules = string | Part | readonly Rules[] | ReadonlySet<Rules>;

/** A node of a description. The parts of a recursive schema form a cycle. */
export interface Part extends Level<Part> {
  readonly rules: Rules;
  readonly check: (value: unknown) => unknown;
}

/** A part that describes a value, or may do so. */
export interface Layer {
  readonly part: Part;
  /** Whether only some values obey the part, because it is in one of several branches of a union. */
  readonly isAlternative: boolean;
  /** Whether stored rows get the defaults that the part declares. */
  readonly givesDefaults: boolean;
}

export interface Field {
  readonly path: Path;
  /** Several objects may declare the field, in a union or an intersection. */
  readonly declarations: readonly Layer[];
  /** Whether one of these objects refuses a value without the field, or completes it. */
  readonly isDemanded: boolean;
  /** The objects at the field's place that belong to only some branches of a union, whether they declare it or not. */
  readonly branches: readonly Part[];
}

/** Returns these layers with all that they wrap, refer to, or offer as branches. */
export function layersOf(outermost: readonly Layer[]): Layer[] {
  const found = new Map<Part, Layer>();
  const add = (layer: Layer): void => {
    if (found.has(layer.part)) return;
    found.set(layer.part, layer);
    const { inner, all = [], any = [], fields } = layer.part;
    if (inner) add({ ...layer, part: inner });
    for (const part of all) add({ ...layer, part, givesDefaults: false });
    const branches = any.filter(({ types }) => types?.every((type) => type === 'null') !== true);
    const isSole = branches.length === 1;
    for (const part of branches)
      add({
        part,
        isAlternative: layer.isAlternative || !isSole,
        givesDefaults: layer.givesDefaults && isSole && fields === undefined,
      });
  };
  outermost.forEach(add);
  return [...found.values()];
}

export function layerOf(part: Part): Layer {
  return { part, isAlternative: false, givesDefaults: true };
}

/**
 * Returns the fields of a row, of its nested objects and of the objects in its collections, parents first. A recursive schema
 * ends where it repeats itself.
 */
export function fieldsOf(root: Part): Field[] {
  const fields: Field[] = [];
  const places = [{ path: [] as Path, outermost: [layerOf(root)], above: [] as readonly Part[] }];
  // The loop also visits the places that it adds.
  for (const { path, outermost, above } of places) {
    if (places.length > MAX_PLACES) break;
    const layers = layersOf(outermost).filter(({ part }) => !above.includes(part));
    const below = [...above, ...layers.map(({ part }) => part).filter((part) => part.fields ?? part.item)];
    const branches = layers.flatMap(({ part, isAlternative }) => (isAlternative && part.fields ? part : []));
    for (const name of new Set(layers.flatMap(({ part }) => [...(part.fields?.keys() ?? [])]))) {
      const declarations = layers.flatMap(({ part, isAlternative, givesDefaults }) => {
        const field = part.fields?.get(name);
        if (field === undefined) return [];
        const isSafe = name !== '__proto__' && part.mayForbid?.(name) !== true;
        return { part: field, isAlternative, givesDefaults: givesDefaults && isSafe };
      });
      const isDemanded = layers.some(({ part }) => demands(part, name));
      fields.push({ path: [...path, name], declarations, isDemanded, branches });
      places.push({ path: [...path, name], outermost: declarations, above: below });
    }
    const items = layers.flatMap((layer) => {
      const { part } = layer;
      const item = arrayItemOf(part);
      if (item) return { ...layer, part: item };
      const value = part.tuple === undefined && !part.fields?.size ? (part.item ?? part.rest) : undefined;
      return value ? { ...layer, part: value, givesDefaults: false } : [];
    });
    if (items.length > 0) places.push({ path: [...path, EACH], outermost: items, above: below });
  }
  return fields;
}

/** Returns the schema of all items of an array, which a tuple lacks. */
export function arrayItemOf({ types, tuple, item }: Part): Part | undefined {
  return tuple !== undefined || types?.[0] === 'set' || types?.[0] === 'map' ? undefined : item;
}

/** Whether an object refuses a value without this field, or completes it. */
export function demands({ fields, required }: Part, name: string): boolean {
  if (required !== undefined) return required.includes(name);
  const field = fields?.get(name);
  return field !== undefined && (defaultOf(field) !== undefined || !isOptional(field));
}

export function defaultOf(field: Part): (() => unknown) | undefined {
  return wrappedBy(field).find((part) => part.default !== undefined)?.default ?? undefined;
}

function isOptional(field: Part): boolean {
  const says = (part: Part): boolean | undefined =>
    wrappedBy(part).find((each) => each.isOptional !== undefined)?.isOptional;
  return says(field) ?? wrappedBy(field).at(-1)!.any?.some(says) ?? false;
}

/** Returns a part, followed by those that it wraps. */
export function wrappedBy(outer: Part): Part[] {
  const parts = new Set([outer]);
  for (const { inner } of parts) if (inner) parts.add(inner);
  return [...parts];
}

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    (prototypeOf(value) ?? Object.prototype) === Object.prototype
  );
}
