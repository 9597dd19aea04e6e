/* Reads Zod 3, whose nodes differ from those of Zod 4. */
import { asFunction, targetOf, typesOfConstants, without, type Level, type Reader } from './reader.js';

interface Node {
  readonly _def: Definition;
}

interface Definition {
  readonly typeName: string;
  readonly checks?: readonly object[];
  readonly value: unknown;
  readonly values: object;
  readonly defaultValue: unknown;
  readonly innerType: Node;
  readonly type: Node;
  readonly schema: Node;
  readonly effect?: { readonly type: string };
  readonly getter: () => Node;
  readonly in: Node;
  readonly out: Node;
  readonly left: Node;
  readonly right: Node;
  readonly options: readonly Node[];
  readonly shape: () => Readonly<Record<string, Node>>;
  readonly unknownKeys: string;
  readonly catchall: Node;
  readonly items: readonly Node[];
  readonly rest: Node | null;
  readonly valueType: Node;
}

/** Messages, caches, and what {@link zod3} adds in another form. */
const NO_RULES = /^(errorMap|description|message|optionsMap|defaultValue|getter|shape)$/;
/** These have a message of their own, as each of the `checks` has. */
const BOUNDS = ['minLength', 'maxLength', 'exactLength', 'minSize', 'maxSize'];

export const zod3: Reader<Node> = {
  isNode: (value) => typeof (value as Partial<Node>)._def?.typeName === 'string',
  read({ _def: def }) {
    const structure = structureOf(def);
    const own = without(def, NO_RULES);
    for (const bound of BOUNDS) own[bound] &&= without(own[bound] as object, NO_RULES);
    own['checks'] = def.checks?.map((check) => without(check, NO_RULES));
    return {
      ...structure,
      rules: [own, structure?.inner, structure?.fields],
      // Zod keeps the function of `refine` and the value of `catch` in closures.
      hidesRules: structure === undefined || def.effect?.type === 'refinement' || def.typeName === 'ZodCatch',
    };
  },
};

/** Returns undefined for an unknown kind of node. */
function structureOf(def: Definition): Omit<Level<Node>, 'rules'> | undefined {
  const kind = def.typeName.slice('Zod'.length).toLowerCase();
  switch (kind) {
    case 'string':
    case 'number':
    case 'boolean':
    case 'bigint':
    case 'date':
    case 'null':
      return { types: [kind] };
    case 'literal':
      return { types: typesOfConstants([def.value]) };
    case 'enum':
      return { types: ['enum'] };
    case 'nativeenum': {
      // TypeScript also maps each number of an enum back to its name.
      const values = Object.values(def.values) as string[];
      return {
        types: typesOfConstants(values.filter((key) => typeof Reflect.get(def.values, key) !== 'number')),
      };
    }
    case 'undefined':
      return { types: [], isOptional: true };
    case 'any':
    case 'unknown':
    case 'void':
      return { isOptional: true };
    case 'object': {
      const rest = def.catchall._def.typeName === 'ZodNever' ? undefined : def.catchall;
      const keepsOthers = def.unknownKeys === 'passthrough';
      return {
        types: ['object'],
        fields: new Map(Object.entries(targetOf(def.shape))),
        rest: rest ?? (keepsOthers ? ANYTHING : undefined),
        isStrict: rest === undefined && def.unknownKeys === 'strict',
      };
    }
    case 'record':
      return { types: ['object'], rest: def.valueType };
    case 'array':
      return { types: ['array'], item: def.type };
    case 'tuple':
      return { types: ['array'], tuple: def.items, item: def.rest ?? undefined };
    case 'set':
    case 'map':
      return { types: [kind], item: def.valueType };
    case 'union':
    case 'discriminatedunion':
      return { any: def.options };
    case 'intersection':
      return { all: [def.left, def.right] };
    case 'pipeline':
      return { inner: def.in, all: [def.out] };
    case 'lazy':
      return { inner: targetOf(def.getter) };
    case 'default':
      return { inner: def.innerType, default: asFunction(def.defaultValue) };
    case 'optional':
      return { inner: def.innerType, isOptional: true, default: null };
    case 'nullable':
      return { inner: def.innerType, isNullable: true };
    case 'readonly':
    case 'catch':
      return { inner: def.innerType };
    case 'branded':
      return { inner: def.type };
    case 'effects':
      return { inner: def.schema };
    default:
      return /^(never|nan|symbol)$/.test(kind) ? {} : undefined;
  }
}

const ANYTHING = { _def: { typeName: 'ZodUnknown' } } as Node;
