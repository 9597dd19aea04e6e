import { usesOuterVariable } from './outer-variables.js';
import { asFunction, targetOf, typesOfConstants, without, type Level, type Reader } from './reader.js';

/** A schema, or an action of a pipe. */
interface Node {
  readonly kind: string;
  readonly type: string;
  readonly pipe?: readonly Node[];
  readonly default?: unknown;
  readonly fallback?: unknown;
  readonly requirement?: unknown;
  readonly check?: unknown;
  readonly literal: unknown;
  readonly options: readonly Node[];
  readonly wrapped: Node;
  readonly getter: () => Node;
  readonly entries: Readonly<Record<string, Node>>;
  readonly rest?: Node;
  readonly item: Node;
  readonly items: readonly Node[];
  readonly value: Node;
}

/** Messages, and values that may differ between processes. */
const NO_RULES = /^(message|expects|~standard|default|fallback)$/;
/** The nodes whose rule is a function of the author. */
const WITH_FUNCTION = /check|^(every_item|some_item|guard|custom)$/;
const ANYTHING = { kind: 'schema', type: 'unknown' } as Node;

export const valibot: Reader<Node> = {
  isNode: (value) => typeof Reflect.get(value, '~run') === 'function',
  read(node) {
    const hasFallback = node.fallback !== undefined;
    if (node.pipe !== undefined) {
      const stages = node.pipe.filter(({ kind }) => kind !== 'metadata');
      const [inner, ...all] = stages.filter(({ kind }) => kind === 'schema');
      return { inner, all, rules: [stages, hasFallback], hidesRules: hasFallback };
    }
    const structure = node.kind === 'schema' ? structureOf(node) : {};
    // As an object, the copy would count as a node.
    const own = new Map(Object.entries(without(node, NO_RULES)));
    return {
      ...structure,
      rules: [own, structure?.inner, node.default !== undefined, hasFallback],
      // `rawCheck` and `rawTransform` keep the author's function in a closure.
      hidesRules:
        structure === undefined ||
        node.type.startsWith('raw_') ||
        hasFallback ||
        (WITH_FUNCTION.test(node.type) && usesOuterVariable(node.requirement ?? node.check)),
    };
  },
};

/** Returns undefined for an unknown kind of node, and for one whose structure depends on the value. */
function structureOf(node: Node): Omit<Level<Node>, 'rules'> | undefined {
  const { type } = node;
  switch (type) {
    case 'string':
    case 'number':
    case 'boolean':
    case 'bigint':
    case 'date':
    case 'null':
      return { types: [type] };
    case 'literal':
    case 'undefined':
      return { types: typesOfConstants([node.literal]) };
    case 'picklist':
    case 'enum':
      return { types: typesOfConstants(node.options) };
    case 'object':
    case 'strict_object':
    case 'loose_object':
    case 'object_with_rest': {
      const isStrict = type === 'strict_object' || node.rest?.type === 'never';
      const rest = type === 'loose_object' ? ANYTHING : isStrict ? undefined : node.rest;
      return { types: ['object'], fields: new Map(Object.entries(node.entries)), isStrict, rest };
    }
    case 'record':
      return { types: ['object'], rest: node.value };
    case 'array':
      return { types: ['array'], item: node.item };
    case 'tuple':
    case 'strict_tuple':
    case 'loose_tuple':
    case 'tuple_with_rest':
      return { types: ['array'], tuple: node.items, item: node.rest };
    case 'set':
    case 'map':
      return { types: [type], item: node.value };
    case 'union':
    case 'variant':
      return { any: node.options, isOptional: false };
    case 'intersect':
      return { all: node.options };
    case 'lazy':
      return node.getter.length === 0 ? { inner: targetOf(node.getter), isOptional: false } : undefined;
    case 'optional':
    case 'exact_optional':
    case 'nullish':
    case 'undefinedable':
      return {
        inner: node.wrapped,
        isOptional: type !== 'undefinedable',
        isNullable: type === 'nullish',
        default: node.default === undefined ? undefined : asFunction(node.default),
      };
    // The default of `nullable` replaces a null, and not a missing field.
    case 'nullable':
    case 'non_optional':
    case 'non_nullable':
    case 'non_nullish':
      return { inner: node.wrapped, isOptional: false, isNullable: type === 'nullable' };
    default:
      return /^(any|unknown|never|void|nan|symbol|blob|file|instance|custom)$/.test(type) ? {} : undefined;
  }
}
