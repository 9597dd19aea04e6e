/*
 * Removes the fields that a JSON Schema does not declare. The option `removeAdditional` of ajv cannot do that: it changes
 * the value in place, and lets each branch of `allOf` or `anyOf` remove the fields that the other branches declare.
 */
import { prototypeOf } from '../wire/prototype.js';
import type { SchemaNode } from './schema-graph.js';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns the value without its undeclared fields. The value itself stays unchanged, because it may be a stored row.
 * @param json the value as HTTP would send it, which the schemas have accepted
 */
export function declaredFields(value: unknown, json: unknown, schemas: readonly SchemaNode[]): unknown {
  if (typeof value !== 'object' || value === null || schemas.length === 0) return value;
  const applying = applyingTo(json, schemas);
  const items = (list: unknown): unknown[] =>
    Array.from(list as Iterable<unknown>, (item, at) =>
      declaredFields(item, (json as Fields | undefined)?.[at], schemasOfItem(applying, at)),
    );
  switch (prototypeOf(value)) {
    case Array.prototype:
      return items(value);
    case Set.prototype:
      return new Set(items(value));
    case Map.prototype:
      return new Map(items(value) as [unknown, unknown][]);
    case Object.prototype:
    case null:
      return fieldsOf(value, json as Fields | undefined, applying);
    default:
      // A Date and bytes have no fields, and the serialiser refuses all other classes.
      return value;
  }
}

/** Returns the schemas with all that they refer to, but without the branches that the value does not match. */
function applyingTo(json: unknown, schemas: readonly SchemaNode[]): SchemaNode[] {
  const found = new Set(schemas);
  for (const { inPlace } of found) for (const [node, holds] of inPlace) if (holds(json)) found.add(node);
  return [...found];
}

function fieldsOf(value: object, json: Fields | undefined, applying: readonly SchemaNode[]): Fields {
  const keepsOthers = !applying.some(isClosed);
  const kept: [string, unknown][] = [];
  for (const [key, field] of Object.entries(value)) {
    const schemas: SchemaNode[] = [];
    let isKept = keepsOthers;
    for (const { schema, properties, patterns, otherProperties } of applying) {
      const own = patterns.filter(([pattern]) => pattern.test(key)).map(([, node]) => node);
      if (properties.has(key)) own.push(properties.get(key)!);
      isKept ||= own.length > 0 || schema.required?.includes(key) === true;
      schemas.push(...(own.length === 0 && otherProperties !== undefined ? [otherProperties] : own));
    }
    if (isKept) kept.push([key, declaredFields(field, json?.[key], schemas)]);
  }
  return Object.fromEntries(kept);
}

function schemasOfItem(applying: readonly SchemaNode[], at: number): SchemaNode[] {
  const schemas = applying.flatMap(({ tuple, otherItems }) => tuple[at] ?? otherItems ?? []);
  // Without `type`, the schema of one row also accepts a list of rows, which must not escape with all their fields.
  return schemas.length > 0 ? schemas : applying.filter(isClosed);
}

function isClosed({ schema, otherProperties }: SchemaNode): boolean {
  return schema.properties !== undefined && otherProperties === undefined;
}
