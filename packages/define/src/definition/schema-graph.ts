import { subschemaFinder } from './json-schemas.js';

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
  readonly required?: readonly string[];
  readonly properties?: Named;
  readonly patternProperties?: Named;
  readonly additionalProperties?: unknown;
  readonly unevaluatedProperties?: unknown;
  readonly prefixItems?: readonly unknown[];
  readonly items?: unknown;
  readonly additionalItems?: unknown;
  readonly unevaluatedItems?: unknown;
}

type Condition = (json: unknown) => boolean;

/** A subschema with its references resolved. The schemas `true` and `false` become nodes without keywords. */
export interface SchemaNode {
  readonly schema: JsonSchema;
  /** The further subschemas that describe the same value, if their condition holds for it. */
  readonly inPlace: [SchemaNode, Condition][];
  readonly properties: Map<string, SchemaNode>;
  readonly patterns: [RegExp, SchemaNode][];
  otherProperties?: SchemaNode | undefined;
  readonly tuple: SchemaNode[];
  otherItems?: SchemaNode | undefined;
}

/** Where a subschema is: its own URI, and the URI against which its references are resolved. */
interface Place {
  readonly uri: string;
  readonly base: string;
}

const ALWAYS: Condition = () => true;

/**
 * Compiles a valid JSON Schema into a graph, which has a cycle if the schema is recursive.
 * @throws TypeError for a reference whose target is outside the schema, or depends on the value
 */
export function schemaGraph(given: object): SchemaNode {
  // In the copy, an object that the author has used twice has two places.
  const root = { $id: 'coterie-result', ...(JSON.parse(JSON.stringify(given)) as object) };
  const { find, resolve } = subschemaFinder(root);
  const places = new Map<unknown, Place>();
  const nodes = new Map<unknown, SchemaNode>();

  function locate(part: unknown, uri: string, outer: string): void {
    if (typeof part !== 'object' || part === null) return;
    const { $id } = part as JsonSchema;
    const base = typeof $id === 'string' ? resolve(outer, $id) : outer;
    places.set(part, { uri, base });
    for (const [key, inner] of Object.entries(part))
      locate(inner, `${uri}/${encodeURIComponent(key.replaceAll('~', '~0').replaceAll('/', '~1'))}`, base);
  }

  function matches(branch: unknown): Condition {
    return typeof branch === 'boolean' ? () => branch : find(places.get(branch)!.uri)!;
  }

  function targetOf(schema: JsonSchema, reference: string): unknown {
    const target = find(resolve(places.get(schema)!.base, reference))?.schema;
    if (typeof target === 'boolean' || places.has(target)) return target;
    // The finder works with a shallow copy of the root.
    if (target?.$id === root.$id) return root;
    throw new TypeError(`the reference ${reference} leads out of the schema: copy its target into "$defs"`);
  }

  function inPlaceOf(schema: JsonSchema): [unknown, Condition][] {
    if ((schema.$dynamicRef ?? schema.$recursiveRef) !== undefined)
      throw new TypeError('the fields behind a dynamic reference are not known: use "$ref"');
    const found = (schema.allOf ?? []).map((each): [unknown, Condition] => [each, ALWAYS]);
    if (schema.$ref !== undefined) found.push([targetOf(schema, schema.$ref), ALWAYS]);
    for (const branch of [...(schema.anyOf ?? []), ...(schema.oneOf ?? [])])
      found.push([branch, matches(branch)]);
    if (schema.if !== undefined) {
      const holds = matches(schema.if);
      found.push([schema.then, holds], [schema.else, (json) => !holds(json)]);
    }
    for (const named of [schema.dependencies, schema.dependentSchemas])
      for (const [key, each] of Object.entries(named ?? {}))
        found.push([each, (json) => Object.hasOwn(Object(json) as object, key)]);
    return found;
  }

  function nodeOf(part: unknown): SchemaNode {
    const known = nodes.get(part);
    if (known !== undefined) return known;
    const schema: JsonSchema = typeof part === 'object' && !Array.isArray(part) ? part! : {};
    const node: SchemaNode = { schema, inPlace: [], properties: new Map(), patterns: [], tuple: [] };
    nodes.set(part, node);
    for (const [each, condition] of inPlaceOf(schema)) node.inPlace.push([nodeOf(each), condition]);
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
    return node;
  }

  function optional(part: unknown): SchemaNode | undefined {
    return part === undefined ? undefined : nodeOf(part);
  }

  locate(root, `${root.$id.replace(/#$/, '')}#`, '');
  return nodeOf(root);
}
