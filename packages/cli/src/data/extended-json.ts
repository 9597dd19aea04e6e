/*
 * The Extended JSON of MongoDB, in its relaxed and its canonical form. It writes a typed value as an object with one
 * `$` field.
 */
import { numberOrMarked } from './number-texts.js';

/** No plain data stands for these. The last three are from Convex. */
const UNSUPPORTED = new Set(
  'regularExpression regex timestamp minKey maxKey code symbol dbPointer integer float bytes'
    .split(' ')
    .map((name) => `$${name}`),
);
const NON_FINITE = /^(NaN|-?Infinity)$/;
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;

/**
 * Rewrites Extended JSON in the notation of `coterie export`. Its numbers may be marked.
 * @throws TypeError if a value would change
 */
export function fromExtendedJson(value: unknown, depth = 0): unknown {
  // `withTypes` refuses what is deeper.
  if (typeof value !== 'object' || value === null || depth > 200) return value;
  if (Array.isArray(value)) return value.map((item) => fromExtendedJson(item, depth + 1));
  const fields = Object.entries(value);
  const typed = fields[0]?.[0].startsWith('$') === true ? typedValueOf(...fields[0]) : undefined;
  if (typed === undefined)
    return Object.fromEntries(fields.map(([name, field]) => [name, fromExtendedJson(field, depth + 1)]));
  if (fields.length > 1) throw unsupported(fields[0]![0]);
  return typed;
}

/** Returns undefined if the field is ordinary data, such as `$ref`. */
function typedValueOf(type: string, content: unknown): unknown {
  const { $numberLong: milliseconds, base64, subType } = Object(content) as Record<string, unknown>;
  switch (type) {
    case '$oid':
    case '$uuid':
      return content;
    case '$date':
      return { $: 'Date', v: String(milliseconds ?? content) };
    case '$binary':
      return /^0?4$/.test(String(subType)) ? uuidOf(base64) : { $: 'Buffer', v: base64 ?? content };
    case '$undefined':
      return { $: 'undefined' };
    case '$numberInt':
    case '$numberLong':
    case '$numberDouble':
    case '$numberDecimal':
      return numberOf(type, String(content));
    default:
      if (UNSUPPORTED.has(type)) throw unsupported(type);
      return undefined;
  }
}

/** Only subtype 4 is converted: in the older subtype 3, the order of the bytes depends on the driver. */
function uuidOf(base64: unknown): string {
  if (typeof base64 !== 'string' || !/^[A-Za-z\d+/]{22}(==)?$/.test(base64))
    throw new TypeError('it has a UUID in Extended JSON that does not have 16 bytes');
  return Buffer.from(base64, 'base64')
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function numberOf(type: string, text: string): unknown {
  if (NON_FINITE.test(text)) return { $: 'number', v: text };
  if (!NUMBER.test(text)) throw unsupported(type);
  return numberOrMarked(text);
}

function unsupported(type: string): TypeError {
  return new TypeError(
    `it has a value ${type} in Extended JSON, which a row cannot hold: export that field as a string`,
  );
}
