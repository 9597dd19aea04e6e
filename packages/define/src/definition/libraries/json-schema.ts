/* Reads a JSON Schema, which TypeBox writes too. */
import { attempt } from '@coterie/contract';
import { compileSchema } from '../json-schemas.js';
import { subschemasOf, type JsonSchema } from '../schema-graph.js';
import { REFINEMENTS, REPEATED, type Refinement } from '../typebox.js';
import { usesOuterVariable } from './outer-variables.js';
import { typesOfConstants, without, type Level, type Reader } from './reader.js';

interface Node extends JsonSchema {
  readonly type?: string | readonly string[];
  readonly nullable?: boolean;
  readonly default?: unknown;
  readonly maxProperties?: number;
  readonly [REFINEMENTS]?: readonly Refinement[];
}

/** Annotations, and the names of subschemas, which TypeBox takes from a counter. The target of a reference counts instead. */
const NO_RULES =
  /^(title|description|markdownDescription|examples?|\$comment|deprecated|readOnly|writeOnly|externalDocs|xml|x-.*|default|\$id|\$anchor|\$ref|\$defs|definitions)$/;
const CONDITIONS = ['if', 'dependentSchemas', 'dependencies'];
const COMPOSING = ['$ref', 'allOf', 'anyOf', 'oneOf', 'unevaluatedProperties', ...CONDITIONS];
/** The keywords by which one field of an object can make the object invalid. */
const RELATIONS = ['not', 'then', 'else', 'allOf', 'anyOf', 'oneOf', 'dependentRequired', ...CONDITIONS];
/** The keywords whose value is a schema or a list of schemas. */
const WITH_SCHEMAS =
  /^(not|if|then|else|(all|any|one)Of|items|prefixItems|contains|propertyNames|(additional|unevaluated)(Items|Properties))$/;
const WITH_NAMED_SCHEMAS = /^(properties|patternProperties|dependentSchemas|dependencies)$/;
const ANYTHING: Node = {};

/**
 * Returns the root of a JSON Schema, and the reader for its nodes.
 * @param convert returns the JSON Schema anew, if a library has written it. That evaluates the defaults again.
 */
export function jsonSchemaReader(given: object, convert?: () => object): readonly [Node, Reader<Node>] {
  const subschemas = subschemasOf(given);
  const nodes = new Set<unknown>();
  const nodeOf = (part: unknown): Node => (isSchemaObject(part) ? part : ANYTHING);

  function checkOf(node: Node): (value: unknown) => unknown {
    // A part without references compiles faster on its own.
    const compile = (): ReturnType<typeof compileSchema> =>
      JSON.stringify(node).includes('"$ref"') ? subschemas.validatorOf(node) : compileSchema(node);
    let validate: ((value: unknown) => boolean) | undefined;
    return (value) => {
      // A library may write keywords that ajv lacks.
      validate ??= attempt(compile) ?? (() => true);
      if (!validate.call({}, value)) throw new TypeError('the value does not fit');
      return value;
    };
  }

  function defaultOf(node: Node): unknown {
    if (convert === undefined) return node.default;
    const path = [...subschemas.pathOf(node), 'default'];
    return path.reduce<unknown>((part, key) => Reflect.get(Object(part), key), convert());
  }

  function read(node: Node): Level<Node> {
    const { $ref, properties, patternProperties, allOf = [], anyOf, oneOf } = node;
    const target = $ref === undefined ? undefined : attempt(() => subschemas.targetOf(node, $ref));
    const own = without(node, NO_RULES);
    const checks = node[REFINEMENTS]?.map((refinement): unknown => Reflect.get(refinement, 'check'));
    own[REFINEMENTS] = checks;
    for (const part of [target, ...Object.entries(own).flatMap(subschemasIn)])
      if (isSchemaObject(part)) nodes.add(part);
    const others = node.additionalProperties ?? node.unevaluatedProperties;
    // Before 2020-12, a list in `items` described a tuple.
    const [tuple, item] = Array.isArray(node.items)
      ? [node.items as unknown[], node.additionalItems]
      : [node.prefixItems, node.items];
    const referred = target === undefined ? [] : [nodeOf(target)];
    return {
      rules: [own, target],
      hidesRules: ($ref !== undefined && target === undefined) || checks?.some(usesOuterVariable),
      check: checkOf(node),
      types: typesOf(node),
      inner: REPEATED in node ? referred.pop() : undefined,
      all: [...referred, ...allOf.map(nodeOf), ...(oneOf ? [{ anyOf: oneOf }] : [])],
      any: anyOf?.map(nodeOf),
      default: node.default === undefined ? undefined : () => defaultOf(node),
      fields: properties && new Map(Object.entries(properties).map(([name, field]) => [name, nodeOf(field)])),
      required: node.required ?? [],
      mayForbid: (name) => mayForbid(node, name),
      patterns:
        patternProperties &&
        Object.entries(patternProperties).map(([pattern, field]) => [
          new RegExp(pattern, 'u'),
          nodeOf(field),
        ]),
      rest: isSchemaObject(node.additionalProperties) ? node.additionalProperties : undefined,
      isOpen: Boolean(others || patternProperties) || COMPOSING.some((keyword) => keyword in node),
      // A condition may declare further fields, which only `unevaluatedProperties` admits.
      isStrict:
        node.additionalProperties === false ||
        (others === false && !CONDITIONS.some((keyword) => JSON.stringify(node).includes(`"${keyword}":`))),
      tuple: tuple?.map(nodeOf),
      item: isSchemaObject(item) ? item : undefined,
    };
  }

  return [subschemas.root, { isNode: (value) => nodes.has(value), read }];
}

function isSchemaObject(part: unknown): part is Node {
  return typeof part === 'object' && part !== null && !Array.isArray(part);
}

function subschemasIn([keyword, value]: [string, unknown]): unknown[] {
  if (WITH_NAMED_SCHEMAS.test(keyword)) return Object.values(value ?? {});
  return WITH_SCHEMAS.test(keyword) ? [value].flat() : [];
}

function typesOf(node: Node): string[] | undefined {
  const constants = 'const' in node ? [node.const] : (node.enum as unknown[] | undefined);
  const names = constants ? typesOfConstants(constants) : node.type && [node.type].flat();
  if (!names) return undefined;
  return [...names.map((name) => (name === 'integer' ? 'number' : name)), ...(node.nullable ? ['null'] : [])];
}

function mayForbid(node: Node, name: string): boolean {
  if (node.required?.includes(name) === true) return false;
  const relations = JSON.stringify(RELATIONS.map((keyword) => Reflect.get(node, keyword)));
  return node.maxProperties !== undefined || relations.includes(JSON.stringify(name));
}
