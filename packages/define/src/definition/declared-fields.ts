/*
 * Removes the fields that a JSON Schema does not declare. The option `removeAdditional` of ajv cannot do that: it changes
 * the value in place, and lets each branch of `allOf` or `anyOf` remove the fields that the other branches declare.
 */
import { prototypeOf } from '../wire/prototype.js';
import { Role, type SchemaNode } from './schema-graph.js';

type Fields = Readonly<Record<string, unknown>>;

/** A subschema that applies to a value. */
type Applying = readonly [SchemaNode, Role];

/**
 * Returns the value without its undeclared fields. The value itself stays unchanged, because it may be a stored row.
 * @param json the value as HTTP would send it, which the schemas have accepted
 */
export function declaredFields(value: unknown, json: unknown, schemas: readonly SchemaNode[]): unknown {
  return filtered(
    value,
    json,
    schemas.map((node) => [node, Role.describes]),
  );
}

function filtered(value: unknown, json: unknown, schemas: readonly Applying[]): unknown {
  if (typeof value !== 'object' || value === null || schemas.length === 0) return value;
  const applying = applyingTo(json, value, schemas);
  // The schema spells out such a value, with all its fields.
  if (applying.some(([{ schema }]) => (schema.const ?? schema.enum) !== undefined)) return value;
  const items = (list: unknown): unknown[] =>
    Array.from(list as Iterable<unknown>, (item, at) => {
      const itemJson = (json as Fields | undefined)?.[at];
      return filtered(item, itemJson, schemasOfItem(applying, at, itemJson, item));
    });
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
function applyingTo(json: unknown, value: unknown, schemas: readonly Applying[]): readonly Applying[] {
  if (schemas.length === 1 && schemas[0]![0].inPlace.length === 0) return schemas;
  const found = new Map<SchemaNode, Role>();
  const add = (node: SchemaNode, role: Role): void => {
    if (role >= (found.get(node) ?? Infinity)) return;
    found.set(node, role);
    for (const [inner, holds, own = role] of node.inPlace)
      if (holds(json, value)) add(inner, own > role ? own : role);
  };
  for (const [node, role] of schemas) add(node, role);
  return [...found];
}

function fieldsOf(value: object, json: Fields | undefined, applying: readonly Applying[]): Fields {
  const keepsOthers = closing(applying).length === 0;
  const kept: [string, unknown][] = [];
  for (const [key, field] of Object.entries(value)) {
    let schemas: Applying[] = [];
    let [isKept, isSelected] = [keepsOthers, false];
    for (const [{ schema, properties, patterns, otherProperties }, role] of applying) {
      const own = patterns.filter(([pattern]) => pattern.test(key)).map(([, node]) => node);
      if (properties.has(key)) own.push(properties.get(key)!);
      if (own.length > 0 || schema.required?.includes(key) === true) {
        if (role === Role.selects) isSelected = true;
        else isKept = true;
      }
      if (own.length === 0 && otherProperties !== undefined) own.push(otherProperties);
      for (const node of own) schemas.push([node, role]);
    }
    // If only a condition declares the field, then only that condition says which parts of the field may be shown.
    if (!isKept)
      schemas = schemas.map(([node, role]) => [node, role === Role.selects ? Role.addsRules : role]);
    if (isKept || isSelected) kept.push([key, filtered(field, json?.[key], schemas)]);
  }
  return Object.fromEntries(kept);
}

function schemasOfItem(applying: readonly Applying[], at: number, json: unknown, item: unknown): Applying[] {
  const schemas: Applying[] = [];
  for (const [{ tuple, otherItems, contains }, role] of applying) {
    const node = tuple[at] ?? otherItems;
    if (node !== undefined) schemas.push([node, role]);
    if (contains?.[1](json, item) === true) schemas.push([contains[0], Role.selects]);
  }
  // Without `type`, the schema of one row also accepts a list of rows, which must not escape with all their fields.
  return schemas.some(([, role]) => role !== Role.selects) ? schemas : [...schemas, ...closing(applying)];
}

/** Returns the schemas that admit no undeclared field. */
function closing(applying: readonly Applying[]): Applying[] {
  const isDeclaredOpen = applying.some(
    ([{ otherProperties }, role]) => role === Role.describes && otherProperties !== undefined,
  );
  const lastRole = isDeclaredOpen ? Role.describes : Role.addsRules;
  return applying.filter(
    ([{ schema, otherProperties }, role]) =>
      role <= lastRole &&
      (schema.properties ?? schema.patternProperties) !== undefined &&
      otherProperties === undefined,
  );
}
