/*
 * The keywords that ajv lacks, or checks differently from what an author means.
 */
import type { Ajv, AnySchemaObject, CodeKeywordDefinition, SchemaValidateFunction } from 'ajv';
import { prototypeOf } from '../wire/prototype.js';
import { privateCopy } from './private-copy.js';
import { asynchronous, RefinementError, type Tag } from './schema-errors.js';
import { REFINEMENTS, type Refinement } from './typebox.js';

type Fields = Readonly<Record<string, unknown>>;

/** The `this` of a compiled schema. */
export interface Validation {
  /** The value whose JSON is being validated. Refinements are written for the value itself. */
  readonly original?: unknown;
  /** The items of each Map and Set in `original`. */
  lists?: Map<unknown, unknown[]>;
  /**
   * Whether every member validates this value, now or when it replays its journal. All releases must then agree, so only
   * ajv's own rules apply. The caller's node has applied all rules before it sent the value.
   */
  readonly isReplica?: boolean;
}

/** @param module the exports of ajv, which is loaded only on demand */
export function addOwnKeywords(ajv: Ajv, module: typeof import('ajv')): void {
  const { _, str } = module;
  // ajv checks `type` by itself, so this definition only adds to that check.
  const type: CodeKeywordDefinition = {
    keyword: 'type',
    error: { message: 'must be object', params: ({ params }) => _`{type: "object", tag: ${params['tag']}}` },
    code(context) {
      const { gen, schema, parentSchema, data } = context;
      if (![schema].flat().includes('object')) return;
      const mismatch = gen.scopeValue('keyword', { ref: mismatchOf(parentSchema) });
      const tag = gen.const('tag', _`${mismatch}(${data}, this)`);
      context.setParams({ tag });
      context.fail(_`${tag} !== undefined`);
    },
  };
  ajv.removeKeyword('type').addKeyword(type);
  ajv.removeKeyword('multipleOf').addKeyword({
    keyword: 'multipleOf',
    type: 'number',
    errors: false,
    error: { message: ({ schemaCode }) => str`must be multiple of ${schemaCode}` },
    validate(this: Validation, step: number, value: number) {
      const quotient = value / step;
      if (this.isReplica === true) return quotient === parseInt(String(quotient));
      return Number.isSafeInteger(quotient) || isDecimalMultiple(value, step);
    },
  });
  ajv.addKeyword({ keyword: REFINEMENTS, post: true, validate: refine });
}

/**
 * Returns the check of `type: 'object'`. It yields null for a Date, a Map, a Set and bytes. It also yields the first
 * constant field that differs, before any other rule runs, so that the error shows which branches of a union were not meant.
 */
function mismatchOf(
  schema: AnySchemaObject,
): (data: unknown, validation: Validation) => Tag | null | undefined {
  const properties = (schema['properties'] ?? {}) as Record<string, { const?: unknown; enum?: unknown[] }>;
  const tags = Object.entries(properties).flatMap(([name, field]): Tag[] => {
    const value = field.enum?.length === 1 ? field.enum[0] : field.const;
    return value === undefined || typeof value === 'object' ? [] : [{ name, value }];
  });
  return (data, validation) => {
    if (typeof data !== 'object' || data === null || Array.isArray(data)) return undefined;
    const isPlain = (prototypeOf(data) ?? Object.prototype) === Object.prototype;
    if (!isPlain && validation.isReplica !== true) return null;
    for (const tag of tags) {
      const field = (data as Fields)[tag.name];
      if (field !== undefined && field !== tag.value) return tag;
    }
    return undefined;
  };
}

/** Divides the numbers as they are written, because in binary 19.99 / 0.01 is 1998.9999999999998. */
function isDecimalMultiple(value: number, step: number): boolean {
  const [[digits, exponent], [stepDigits, stepExponent]] = [decimalOf(value), decimalOf(step)];
  const scale = 10n ** BigInt(Math.abs(exponent - stepExponent));
  return (exponent > stepExponent ? (digits * scale) % stepDigits : digits % (stepDigits * scale)) === 0n;
}

function decimalOf(value: number): [digits: bigint, exponent: number] {
  const [, whole, fraction, exponent] = /(\d)\.?(\d*)e(.*)/.exec(value.toExponential())!;
  return [BigInt(whole! + fraction!), Number(exponent) - fraction!.length];
}

const refine: SchemaValidateFunction = function (
  this: Validation,
  refinements: readonly Refinement[],
  data: unknown,
  _,
  place,
) {
  if (this.isReplica === true) return true;
  const value = privateCopy('original' in this ? originalAt(this, place!.instancePath) : data);
  for (const refinement of refinements) {
    const verdict = RefinementError.around(() => refinement.check(value));
    if (typeof (verdict as PromiseLike<unknown> | undefined)?.then === 'function')
      throw asynchronous(verdict);
    if (verdict) continue;
    refine.errors = [
      { keyword: REFINEMENTS, params: {}, message: RefinementError.around(() => refinement.error(value)) },
    ];
    return false;
  }
  return true;
};

function originalAt(validation: Validation, pointer: string): unknown {
  let part = validation.original;
  for (const step of pointer.split('/').slice(1)) {
    if (part instanceof Map || part instanceof Set) {
      const lists = (validation.lists ??= new Map());
      if (!lists.has(part)) lists.set(part, [...part]);
      part = lists.get(part);
    }
    part = (part as Fields | undefined)?.[step.replaceAll('~1', '/').replaceAll('~0', '~')];
  }
  return part;
}
