/*
 * A reader tells what one node of a library's schema means. `describeSchema` joins these levels into a description.
 */

/** One node of a schema. `Part` stands for the nodes that it refers to. */
export interface Level<Part> {
  /** All that decides which values the node accepts, including its parts. The order in a Set means nothing. */
  readonly rules: unknown;
  /** Whether `rules` may stay equal although the node accepts other values. */
  readonly hidesRules?: boolean | undefined;
  /** Returns the node's output, or throws. A node that is a Standard Schema needs none. */
  readonly check?: ((value: unknown) => unknown) | undefined;
  /** The names that `ValueType` has for the accepted types. */
  readonly types?: readonly string[] | undefined;

  /** The schema that this node wraps, as `optional` does. The node inherits its default and those of its fields. */
  readonly inner?: Part | undefined;
  /** Whether the node accepts null, whatever `inner` says. */
  readonly isNullable?: boolean | undefined;
  /** Further schemas that the value must satisfy. Their defaults do not count. */
  readonly all?: readonly Part[] | undefined;
  /** The branches of a union. */
  readonly any?: readonly Part[] | undefined;

  /** Whether an object may lack a field with this schema. If it is undefined, `inner` decides. */
  readonly isOptional?: boolean | undefined;
  /** Evaluates the default anew. Null means that the default of `inner` does not apply. */
  readonly default?: (() => unknown) | null | undefined;

  readonly fields?: ReadonlyMap<string, Part> | undefined;
  /** The required fields, if the object lists them itself, as in JSON Schema. */
  readonly required?: readonly string[] | undefined;
  /** Whether an object that is valid without this field may be invalid with it. */
  readonly mayForbid?: ((name: string) => boolean) | undefined;
  readonly patterns?: readonly (readonly [RegExp, Part])[] | undefined;
  /** The schema of all other fields. */
  readonly rest?: Part | undefined;
  /** Whether the object may admit more than `fields` in another way than by `rest`. */
  readonly isOpen?: boolean | undefined;
  /** Whether the object refuses undeclared fields, instead of dropping or ignoring them. */
  readonly isStrict?: boolean | undefined;

  /** The schemas of the first items of an array. */
  readonly tuple?: readonly Part[] | undefined;
  /** The schema of the other items of an array, of the items of a Set, or of the values of a Map. */
  readonly item?: Part | undefined;
}

export interface Reader<Node> {
  /** Whether a value in the rules of a node is a node itself. */
  isNode(value: object): boolean;
  /** May throw, which makes the node count as one that hides its rules. */
  read(node: Node): Level<Node>;
}

/** Copies the properties of a node. It does not read the omitted ones, whose getters may run the author's code. */
export function without(node: object, omitted: RegExp): Record<string, unknown> {
  const keys = Object.keys(node).filter((key) => !omitted.test(key));
  return Object.fromEntries(keys.map((key) => [key, Reflect.get(node, key)]));
}

export function typesOfConstants(values: readonly unknown[]): string[] {
  const names = values
    .filter((value) => value !== undefined)
    .map((value) => (typeof value === 'string' ? 'enum' : value === null ? 'null' : typeof value));
  return [...new Set(names)];
}

export function asFunction(given: unknown): () => unknown {
  return typeof given === 'function' ? () => (given as () => unknown)() : () => given;
}

const targets = new WeakMap<object, unknown>();

/** Calls the function of a lazy schema only once, because a recursive one would return new nodes without end. */
export function targetOf<Node>(getter: () => Node): Node {
  if (!targets.has(getter)) targets.set(getter, getter());
  return targets.get(getter) as Node;
}
