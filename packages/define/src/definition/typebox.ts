/*
 * TypeBox writes JSON Schemas, but keeps some of their rules in hidden properties, which ajv would ignore.
 */
import { isDeepStrictEqual } from 'node:util';
import { prototypeOf } from '../wire/prototype.js';

/** The keyword under which {@link compilableCopy} lists the rules of `Type.Refine`. */
export const REFINEMENTS = 'typeboxRefinements';

/** Marks a reference that {@link compilableCopy} has put in the place of a repeated type. */
export const REPEATED = Symbol('repeated');

export interface Refinement {
  check(value: unknown): unknown;
  error(value: unknown): string;
}

/** The package `@sinclair/typebox` marks its schemas with this symbol, and `typebox` with the property `~kind`. */
const KIND = Symbol.for('TypeBox.Kind');
const BUILT_IN_KINDS =
  /^(Any|Array|Boolean|Import|Integer|Intersect|Literal|Never|Not|Null|Number|Object|Record|Ref|String|TemplateLiteral|This|Tuple|Union|Unknown|Unsafe)$/;

/**
 * Copies a JSON Schema into a form in which ajv sees all its rules.
 * @throws TypeError for a rule that only TypeBox can check
 */
export function compilableCopy(schema: object): object {
  return copied(schema, new Map()) as object;
}

/** @param named the first schema with each `$id` */
function copied(part: unknown, named: Map<string, object>): unknown {
  if (Array.isArray(part)) return part.map((item) => copied(item, named));
  if (typeof part !== 'object' || part === null || Symbol.iterator in part) return part;
  if (prototypeOf(part) === Date.prototype) return part;
  refuseCustomKind(part);
  const { $id, '~refine': refinements } = part as { $id?: unknown; '~refine'?: unknown };
  if (typeof $id === 'string' && (KIND in part || '~kind' in part)) {
    // TypeBox repeats the `$id` of a recursive type wherever the type is used, which JSON Schema forbids.
    const first = named.get($id);
    if (first === undefined) named.set($id, part);
    else if (isDeepStrictEqual(compilableCopy(first), compilableCopy(part)))
      return { $ref: $id, [REPEATED]: true };
  }
  const copy = Object.fromEntries(Object.entries(part).map(([key, inner]) => [key, copied(inner, named)]));
  if (!Array.isArray(refinements)) return copy;
  if (!refinements.every(({ check, error }) => typeof check === 'function' && typeof error === 'function'))
    throw new TypeError('the refinements of this version of TypeBox cannot be checked: update TypeBox');
  return { ...copy, [REFINEMENTS]: refinements };
}

/** The check of a custom kind is in TypeBox's registry. The usual ones only repeat a list that the schema has too. */
function refuseCustomKind(part: { [KIND]?: unknown; '~kind'?: unknown }): void {
  const kind = part[KIND];
  const isCustom =
    typeof kind === 'string'
      ? !BUILT_IN_KINDS.test(kind) && !['enum', 'oneOf', 'anyOf'].some((keyword) => keyword in part)
      : part['~kind'] === 'Base';
  if (isCustom)
    throw new TypeError(
      `only TypeBox can check its kind ${String(kind ?? part['~kind'])}: describe the value with the keywords of JSON Schema, or use a library such as Zod`,
    );
}
