import type { ValidateFunction } from 'ajv';
import { subschemaFinder } from './json-schemas.js';
import type { Validation } from './schema-keywords.js';
import { compilableCopy } from './typebox.js';

type Named = Readonly<Record<string, unknown>>;

/** The keywords of a JSON Schema that decide which subschemas apply to a value and to its parts. */
export interface JsonSchema {
  readonly $id?: unknown;
  readonly $ref?: string;
  readonly $dynamicRef?: string;
  readonly $recursiveRef?: string;
  readonly allOf?: readonly unknown[];
  readonly anyOf?: readonly unknown[];
  readonly oneOf?: readonly unknown[];
  readonly if?: unknown;
  readonly then?: unknown;
  readonly else?: unknown;
  readonly dependentSchemas?: Named;
  readonly dependencies?: Named;
  readonly dependentRequired?: Named;
  readonly const?: unknown;
  readonly enum?: unknown;
  readonly required?: readonly string[];
  readonly properties?: Named;
  readonly patternProperties?: Named;
  readonly additionalProperties?: unknown;
  readonly unevaluatedProperties?: unknown;
  readonly prefixItems?: readonly unknown[];
  readonly items?: unknown;
  readonly additionalItems?: unknown;
  readonly unevaluatedItems?: unknown;
  readonly contains?: unknown;
}

/** @param json the value as the schema validates it */
type Condition = (json: unknown, value: unknown) => boolean;

/** Why a subschema applies to a value. Each role has less say about undeclared fields than the one before it. */
export const Role = {
  describes: 0,
  /** It adds rules for some values, as `then` does. */
  addsRules: 1,
  /** It only selects values, as `if` does. */
  selects: 2,
} as const;
export type Role = (typeof Role)[keyof typeof Role];

type Branch<Schema> = [Schema, Condition, Role?];

/** A subschema with its references resolved. The schemas `true` and `false` become nodes without keywords. */
export interface SchemaNode {
  readonly schema: JsonSchema;
  /** The further subschemas that describe the same value, if their condition holds for it. */
  readonly inPlace: Branch<SchemaNode>[];
  readonly properties: Map<string, SchemaNode>;
  readonly patterns: [RegExp, SchemaNode][];
  otherProperties?: SchemaNode | undefined;
  readonly tuple: SchemaNode[];
  otherItems?: SchemaNode | undefined;
  contains?: Branch<SchemaNode>;
}

/** Where a subschema is: the keys that lead to it, and the URI against which its references are resolved. */
interface Place {
  readonly path: readonly string[];
  readonly base: string;
}

const ALWAYS: Condition = () => true;

export interface Subschemas {
  /** A copy of the schema, in which an object that the author has used twice has two places. */
  readonly root: JsonSchema;
  /** Returns the keys that lead from the root to a subschema. */
  pathOf(part: object): readonly string[];
  validatorOf(part: object): ValidateFunction;
  /** @throws TypeError if the target is outside the schema */
  targetOf(schema: JsonSchema, reference: string): unknown;
}

/** Locates the subschemas of a valid JSON Schema. */
export function subschemasOf(given: object): Subschemas {
  const root = { $id: 'coterie-result', ...compilableCopy(given) };
  const { find, resolve } = subschemaFinder(root);
  const places = new Map<unknown, Place>();

  function locate(part: unknown, path: readonly string[], outer: string): void {
    if (typeof part !== 'object' || part === null) return;
    const { $id } = part as JsonSchema;
    const base = typeof $id === 'string' ? resolve(outer, $id) : outer;
    places.set(part, { path, base });
    for (const [key, inner] of Object.entries(part)) locate(inner, [...path, key], base);
  }

  const pathOf = (part: object): readonly string[] => places.get(part)!.path;
  const stepOf = (key: string): string =>
    `/${encodeURIComponent(key.replaceAll('~', '~0').replaceAll('/', '~1'))}`;
  locate(root, [], '');
  return {
    root,
    pathOf,
    validatorOf: (part) => find(`${root.$id.replace(/#$/, '')}#${pathOf(part).map(stepOf).join('')}`)!,
    targetOf(schema, reference) {
      const target = find(resolve(places.get(schema)!.base, reference))?.schema;
      if (typeof target === 'boolean' || places.has(target)) return target;
      // The finder works with a shallow copy of the root.
      if (target?.$id === root.$id) return root;
      throw new TypeError(`the reference ${reference} leads out of the schema: copy its target into "$defs"`);
    },
  };
}

/**
 * Compiles a valid JSON Schema into a graph, which has a cycle if the schema is recursive.
 * @throws TypeError for a reference whose target is outside the schema, or depends on the value
 */
export function schemaGraph(given: object): SchemaNode {
  const subschemas = subschemasOf(given);
  const nodes = new Map<unknown, SchemaNode>();

  function matches(branch: unknown): Condition {
    if (typeof branch === 'boolean') return () => branch;
    const validate = subschemas.validatorOf(branch as object);
    return (json, value) => validate.call({ original: value } satisfies Validation, json);
  }

  function inPlaceOf(schema: JsonSchema): Branch<unknown>[] {
    if ((schema.$dynamicRef ?? schema.$recursiveRef) !== undefined)
      throw new TypeError('the fields behind a dynamic reference are not known: use "$ref"');
    const found = (schema.allOf ?? []).map((each): Branch<unknown> => [each, ALWAYS]);
    if (schema.$ref !== undefined) found.push([subschemas.targetOf(schema, schema.$ref), ALWAYS]);
    for (const branch of [...(schema.anyOf ?? []), ...(schema.oneOf ?? [])])
      found.push([branch, matches(branch)]);
    if (schema.if !== undefined) {
      const holds = matches(schema.if);
      found.push(
        [schema.if, holds, Role.selects],
        [schema.then, holds, Role.addsRules],
        [schema.else, (json, value) => !holds(json, value), Role.addsRules],
      );
    }
    for (const named of [schema.dependencies, schema.dependentSchemas, schema.dependentRequired])
      for (const [key, each] of Object.entries(named ?? {}))
        found.push([
          Array.isArray(each) ? { required: each } : each,
          (json) => Object.hasOwn(Object(json) as object, key),
          Role.addsRules,
        ]);
    return found;
  }

  function nodeOf(part: unknown): SchemaNode {
    const known = nodes.get(part);
    if (known !== undefined) return known;
    const schema: JsonSchema = typeof part === 'object' && !Array.isArray(part) ? part! : {};
    const node: SchemaNode = { schema, inPlace: [], properties: new Map(), patterns: [], tuple: [] };
    nodes.set(part, node);
    for (const [each, ...when] of inPlaceOf(schema)) node.inPlace.push([nodeOf(each), ...when]);
    for (const [key, each] of Object.entries(schema.properties ?? {})) node.properties.set(key, nodeOf(each));
    for (const [pattern, each] of Object.entries(schema.patternProperties ?? {}))
      node.patterns.push([new RegExp(pattern, 'u'), nodeOf(each)]);
    node.otherProperties = optional(schema.additionalProperties ?? schema.unevaluatedProperties);
    // Before 2020-12, a list in `items` described a tuple.
    const [tuple = [], others] = Array.isArray(schema.items)
      ? [schema.items as unknown[], schema.additionalItems]
      : [schema.prefixItems, schema.items];
    node.tuple.push(...tuple.map(nodeOf));
    node.otherItems = optional(others ?? schema.unevaluatedItems);
    if (schema.contains !== undefined) node.contains = [nodeOf(schema.contains), matches(schema.contains)];
    return node;
  }

  function optional(part: unknown): SchemaNode | undefined {
    return part === undefined ? undefined : nodeOf(part);
  }

  return nodeOf(subschemas.root);
}
