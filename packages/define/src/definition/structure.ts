import { prototypeOf } from '../wire/prototype.js';

/** A JSON Schema, as far as it describes the structure of a value. */
export interface Described {
  readonly type?: unknown;
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Described>>;
  readonly additionalProperties?: unknown;
  readonly patternProperties?: unknown;
  readonly items?: Described | readonly Described[];
  readonly prefixItems?: unknown;
  readonly anyOf?: readonly Described[];
}

export interface Structure {
  readonly fields: Readonly<Record<string, Described>> | undefined;
  /** The schema of all items of an array. */
  readonly item: Described | undefined;
  /** Whether the schema refuses other fields than `fields`. */
  readonly isStrict: boolean;
}

/** Returns the parts that each value has, unless it is null. The branches of other unions and references are not followed. */
export function structureOf(described: Described): Structure {
  const { properties, additionalProperties, patternProperties, items, prefixItems, anyOf } = described;
  const branches = Array.isArray(anyOf) ? anyOf.filter(({ type }) => type !== 'null') : [];
  if (branches.length === 1 && properties === undefined) return structureOf(branches[0]!);
  return {
    fields: properties,
    item: Array.isArray(items) || prefixItems !== undefined ? undefined : (items as Described | undefined),
    isStrict: additionalProperties === false && patternProperties === undefined,
  };
}

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    (prototypeOf(value) ?? Object.prototype) === Object.prototype
  );
}
