/* Finds the types that a schema wants, so that a tool can convert text to them. The schema still checks each row. */
import type { ValueType } from '../wire/repair-types.js';
import { describeSchema } from './description.js';
import type { ArgumentSchema } from './spec.js';
import { arrayItemOf, defaultOf, demands, type Part } from './structure.js';

/** A schema may be recursive. Beyond these limits, a type counts as unknown. */
const MAX_DEPTH = 12;
const MAX_PARTS = 20_000;
const UNKNOWN: ValueType = {};

export function valueTypeOf(schema: ArgumentSchema): ValueType {
  let count = 0;
  /** @param above omits the root, so that a row which contains rows has their types too */
  const typeOf = (part: Part, above: readonly Part[] | undefined, depth: number): ValueType => {
    if (above?.includes(part) === true || depth > MAX_DEPTH || ++count > MAX_PARTS) return UNKNOWN;
    const path = above ? [...above, part] : [];
    const same = (other: Part): ValueType => typeOf(other, path, depth);
    const { inner, any, all = [] } = part;
    const type = [
      ownType(part, (other) => typeOf(other, path, depth + 1)),
      inner ? same(inner) : UNKNOWN,
      any ? union(any.map(same)) : UNKNOWN,
      ...all.map(same),
    ].reduce(intersection);
    return part.isNullable === true ? union([type, { types: ['null'] }]) : type;
  };
  return typeOf(describeSchema(schema).root, undefined, 0);
}

function ownType(part: Part, below: (part: Part) => ValueType): ValueType {
  const fields = Array.from(part.fields ?? [], ([name, field]): [string, ValueType] => {
    const hasDefault = defaultOf(field) !== undefined;
    return [name, { ...below(field), isOptional: hasDefault || !demands(part, name), hasDefault }];
  });
  // A pattern gives some fields another type.
  const items = arrayItemOf(part) ?? (part.patterns ? undefined : part.rest);
  return { types: part.types, fields: part.fields && new Map(fields), items: items && below(items) };
}

function union(branches: readonly ValueType[]): ValueType {
  if (branches.some(({ types }) => types === undefined)) return UNKNOWN;
  const objects = branches.filter(({ types }) => types!.includes('object'));
  const names = new Set(objects.flatMap(({ fields }) => [...(fields?.keys() ?? [])]));
  const fieldOf = (name: string): [string, ValueType] => {
    // A record, or an object without declared fields, can have any field.
    const found = objects.flatMap(
      ({ fields, items }) => fields?.get(name) ?? items ?? (fields ? [] : UNKNOWN),
    );
    const isOptional = objects.some(({ fields }) => fields?.get(name)?.isOptional ?? true);
    const hasDefault = found.some((type) => type.hasDefault === true);
    return [name, { ...union(found), isOptional, hasDefault }];
  };
  const items = branches
    .filter(({ types }) => types!.includes('array') || types!.includes('object'))
    .map((branch) => branch.items ?? UNKNOWN);
  return {
    types: [...new Set(branches.flatMap(({ types }) => types!))],
    fields: names.size > 0 ? new Map([...names].map(fieldOf)) : undefined,
    items: items.length > 0 ? union(items) : undefined,
  };
}

/** A value has to satisfy both rules, so the types of either one are enough to convert it. */
function intersection(a: ValueType, b: ValueType): ValueType {
  return {
    types: a.types ?? b.types,
    fields: a.fields && b.fields ? new Map([...b.fields, ...a.fields]) : (a.fields ?? b.fields),
    items: a.items ?? b.items,
  };
}
