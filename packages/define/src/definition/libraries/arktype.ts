import { checkOf } from '../value-check.js';
import { usesOuterVariable } from './outer-variables.js';
import { asFunction, typesOfConstants, without, type Level, type Reader } from './reader.js';

/** A type, or one of its constraints. */
interface Node {
  readonly kind: string;
  readonly resolution: Node;
  readonly inner: {
    readonly domain?: Node | string;
    readonly proto?: Node | { readonly name: string };
    readonly unit?: unknown;
    readonly predicate?: unknown;
    readonly structure?: Node;
    readonly branches: readonly Node[];
    readonly ordered?: boolean;
    readonly in?: Node;
    readonly key: string | symbol;
    readonly value: Node;
    readonly default?: unknown;
    readonly required?: readonly Node[];
    readonly optional?: readonly Node[];
    readonly index?: readonly Node[];
    readonly undeclared?: string;
    readonly sequence?: Node;
    readonly prefix?: readonly Node[];
    readonly defaultables?: readonly (readonly [Node, unknown])[];
    readonly optionals?: readonly Node[];
    readonly variadic?: Node;
    readonly postfix?: readonly Node[];
  };
}

/** ArkType sorts these lists by hashes, which contain descriptions and the numbers that it gives to functions. */
const UNORDERED = ['branches', 'required', 'optional', 'index', 'pattern'];
const CONSTRAINTS =
  /^(divisor|pattern|predicate|min|max|(min|max|exact)Length|before|after|index|sequence|structure)$/;

export const arktype: Reader<Node> = {
  isNode: (value) => 'kind' in value && 'inner' in value,
  read(node) {
    // The name of an alias may contain a counter.
    if (node.kind === 'alias') return { inner: node.resolution, rules: [node.resolution] };
    const { inner } = node;
    const own = without(inner, /^default$/);
    for (const key of UNORDERED)
      if (key in own && inner.ordered !== true) own[key] = new Set(own[key] as Node[]);
    own['defaultables'] = inner.defaultables?.map(([item]) => item);
    const structure = structureOf(node);
    return {
      ...structure,
      rules: [node.kind, own, 'default' in inner],
      hidesRules: structure === undefined || usesOuterVariable(inner.predicate),
    };
  },
};

/** Returns undefined for an unknown kind of node. */
function structureOf({ kind, inner }: Node): Omit<Level<Node>, 'rules'> | undefined {
  switch (kind) {
    case 'domain':
      return inner.domain === 'symbol' ? {} : { types: [inner.domain as string] };
    case 'proto': {
      const { name } = inner.proto as { readonly name: string };
      return /^(Array|Date|Set|Map)$/.test(name) ? { types: [name.toLowerCase()] } : {};
    }
    case 'unit':
      return { types: inner.unit instanceof Date ? ['date'] : typesOfConstants([inner.unit]) };
    case 'union':
      return inner.branches.length > 0 ? { any: inner.branches } : {};
    case 'morph':
      return { inner: inner.in };
    case 'intersection': {
      const basis = (inner.proto ?? inner.domain) as Node | undefined;
      return { ...(basis && structureOf(basis)), ...(inner.structure && partsOf(inner.structure)) };
    }
    case 'required':
    case 'optional':
      return {
        inner: inner.value,
        isOptional: kind === 'optional',
        default: 'default' in inner ? asFunction(inner.default) : undefined,
        check: (value) => checkOf(inner.value)(value),
      };
    default:
      return CONSTRAINTS.test(kind) ? {} : undefined;
  }
}

function partsOf({ inner }: Node): Omit<Level<Node>, 'rules'> {
  if (inner.sequence !== undefined) {
    const { prefix = [], defaultables = [], optionals = [], variadic, postfix } = inner.sequence.inner;
    const tuple = [...prefix, ...defaultables.map(([item]) => item), ...optionals];
    // The positions of the last items depend on the length of the array.
    return postfix ? { tuple } : { tuple: tuple.length > 0 ? tuple : undefined, item: variadic };
  }
  const { required = [], optional = [], index = [], undeclared } = inner;
  const named = [...required, ...optional].filter((prop) => typeof prop.inner.key === 'string');
  return {
    fields:
      named.length === 0 && index.length > 0
        ? undefined
        : new Map(named.map((prop) => [prop.inner.key as string, prop])),
    rest: index.length === 1 ? index[0]!.inner.value : undefined,
    isOpen: index.length > 0,
    isStrict: undeclared === 'reject' && index.length === 0,
  };
}
