/* Reads Zod 4 and Zod Mini, which have the same nodes. */
import { usesOuterVariable } from './outer-variables.js';
import { targetOf, typesOfConstants, without, type Level, type Reader } from './reader.js';

/** A schema, or one of its checks. */
interface Node {
  readonly _zod: {
    readonly def: Definition;
    readonly optin?: string;
    readonly values?: ReadonlySet<unknown>;
    readonly check?: unknown;
    readonly bag?: { readonly Class?: unknown };
  };
}

interface Definition {
  readonly type?: string;
  readonly check?: string;
  readonly checks?: readonly Node[];
  readonly fn?: unknown;
  readonly pattern?: RegExp;
  readonly defaultValue?: unknown;
  readonly innerType: Node;
  readonly getter: () => Node;
  readonly in: Node;
  readonly out: Node;
  readonly left: Node;
  readonly right: Node;
  readonly options: readonly Node[];
  readonly shape: Readonly<Record<string, Node>>;
  readonly catchall?: Node;
  readonly element: Node;
  readonly items: readonly Node[];
  readonly rest: Node | null;
  readonly valueType: Node;
}

/** Messages, caches, and what {@link zod} adds in another form. */
const NO_RULES = /^(error|params|path|_.*|defaultValue|getter|checks)$/;
const ANNOTATIONS = /^(describe|meta)$/;
/** The definitions of these checks contain all their rules. */
const PLAIN_CHECKS =
  /^((string|number|bigint)_format|(greater|less)_than|(min|max)_(length|size)|(length|size)_equals|multiple_of|mime_type|overwrite|property|properties)$/;

export const zod: Reader<Node> = {
  isNode: (value) => '_zod' in value,
  read({ _zod }) {
    const { def } = _zod;
    const structure = def.type === undefined ? {} : structureOf(_zod);
    // This may be the function with which `superRefine` wraps the author's.
    const rawCheck = def.check === 'custom' && def.fn === undefined ? _zod.check : undefined;
    const isKnownCheck = def.check === undefined || def.fn !== undefined || PLAIN_CHECKS.test(def.check);
    const checks = def.checks?.filter((check) => !ANNOTATIONS.test(check._zod.def.check ?? '')) ?? [];
    // The functions of `instanceof` and of a format with a pattern are Zod's own, and their variables are in the rules.
    const usesVariable = (_zod.bag?.Class ?? def.pattern) === undefined && usesOuterVariable(def.fn);
    return {
      isOptional: def.type === 'catch' ? undefined : _zod.optin !== undefined,
      ...structure,
      rules: [without(def, NO_RULES), checks, structure?.inner, rawCheck, _zod.bag?.Class],
      // Zod keeps the value of `catch` in a closure.
      hidesRules: structure === undefined || !isKnownCheck || usesVariable || def.type === 'catch',
    };
  },
};

/** Returns undefined for an unknown kind of node. */
function structureOf(node: Node['_zod']): Omit<Level<Node>, 'rules'> | undefined {
  const { def } = node;
  switch (def.type) {
    case 'string':
    case 'number':
    case 'boolean':
    case 'bigint':
    case 'date':
    case 'null':
      return { types: [def.type] };
    case 'template_literal':
      return { types: ['string'] };
    case 'enum':
    case 'literal':
    case 'undefined':
      return { types: typesOfConstants([...node.values!]) };
    case 'object': {
      const isStrict = def.catchall?._zod.def.type === 'never';
      const fields = new Map(Object.entries(def.shape));
      return { types: ['object'], fields, isStrict, rest: isStrict ? undefined : def.catchall };
    }
    case 'record':
      return { types: ['object'], rest: def.valueType };
    case 'array':
      return { types: ['array'], item: def.element };
    case 'tuple':
      return { types: ['array'], tuple: def.items, item: def.rest ?? undefined };
    case 'set':
    case 'map':
      return { types: [def.type], item: def.valueType };
    case 'union':
      return { any: def.options };
    case 'intersection':
      return { all: [def.left, def.right] };
    case 'pipe':
      // Zod calls each field with `preprocess` optional, because its function could provide a value.
      return def.in._zod.def.type === 'transform'
        ? { inner: def.out, isOptional: undefined }
        : { inner: def.in, all: [def.out] };
    case 'lazy':
      return { inner: targetOf(def.getter) };
    case 'default':
    case 'prefault':
      return { inner: def.innerType, default: () => def.defaultValue };
    case 'nullable':
      return { inner: def.innerType, isNullable: true };
    case 'optional':
    case 'nonoptional':
    case 'readonly':
    case 'catch':
      return { inner: def.innerType };
    default:
      return /^(any|unknown|never|void|nan|symbol|file|custom|transform)$/.test(def.type!) ? {} : undefined;
  }
}
