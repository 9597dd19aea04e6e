/*
 * A fast path for devalue's format, in which a value is a list of its parts, and a container holds the positions of its
 * own parts. It can write exactly the bytes that devalue writes, because idempotency keys and stored journals digest
 * them. It leaves rare values to devalue.
 */
import { prototypeOf } from './prototype.js';
import { readLeaf, writeLeaf } from './leaf.js';

/** The result for a text that only devalue can parse. */
export const RARE: unique symbol = Symbol('rare');
const UNDEFINED = -1;
/** Searching a list of fewer parts is faster than filling a map. */
const SHORT_LIST = 64;
const NEEDS_ESCAPE = /[<\u2028\u2029]/g;
const ESCAPES: Readonly<Record<string, string>> = {
  '<': '\\u003C',
  '\u2028': '\\u2028',
  '\u2029': '\\u2029',
};

/** Which parts are written only once if a value contains them twice. devalue does that for all parts. */
export type Reuse = 'all' | 'primitives' | 'none';

interface Writing {
  readonly parts: unknown[];
  readonly positions: Map<unknown, number>;
  readonly reuse: Reuse;
  isRare: boolean;
}

/** Writes a value that has been checked. Returns undefined if only devalue can write it. */
export function writeFlat(value: unknown, reuse: Reuse): string | undefined {
  const writing: Writing = { parts: [], positions: new Map(), reuse, isRare: inheritsKeys() };
  if (!writing.isRare) flatten(value, writing);
  if (writing.isRare) return undefined;
  const json = JSON.stringify(writing.parts);
  // Searching for each character takes a tenth of the time of the regular expression.
  const needsEscape = json.includes('<') || json.includes('\u2028') || json.includes('\u2029');
  return needsEscape ? json.replace(NEEDS_ESCAPE, (character) => ESCAPES[character]!) : json;
}

/** `for...in` is the fastest loop over fields, but it would also list a field that a library has given all objects. */
function inheritsKeys(): boolean {
  for (const _ in Object.prototype) return true;
  return false;
}

function flatten(value: unknown, writing: Writing): number {
  if (value === undefined) return UNDEFINED;
  const { parts, positions } = writing;
  const isObject = typeof value === 'object' && value !== null;
  if (typeof value === 'number' && (!Number.isFinite(value) || Object.is(value, -0))) writing.isRare = true;
  if (writing.reuse === 'all' || (writing.reuse === 'primitives' && !isObject)) {
    // Objects and bigints are replaced in the list, so only the map can find them.
    const isListed = !isObject && typeof value !== 'bigint' && parts.length < SHORT_LIST;
    const known = isListed ? parts.indexOf(value) : (positions.get(value) ?? -1);
    if (known >= 0) return known;
    if (!isListed) positions.set(value, parts.length);
  }
  const at = parts.push(value) - 1;
  if (at + 1 === SHORT_LIST && writing.reuse !== 'none') parts.forEach((part, at) => positions.set(part, at));
  if (isObject) parts[at] = flatObject(value, writing);
  else if (typeof value === 'bigint') parts[at] = ['BigInt', `${value}`];
  return at;
}

function flatObject(value: object, writing: Writing): unknown {
  const prototype = Array.isArray(value) ? Array.prototype : prototypeOf(value);
  if (prototype === Object.prototype) {
    const fields: Record<string, unknown> = { ...value };
    for (const key in fields) fields[key] = flatten(fields[key], writing);
    return fields;
  }
  if (prototype === Array.prototype) {
    const items = value as unknown[];
    const positions: number[] = [];
    for (let at = 0; at < items.length; at++) {
      writing.isRare ||= items[at] === undefined;
      positions.push(flatten(items[at], writing));
    }
    return positions;
  }
  const leaf = prototype === Date.prototype ? `D${(value as Date).getTime()}` : writeLeaf(value);
  if (leaf !== undefined) return ['Leaf', flatten(leaf, writing)];
  writing.isRare = true;
  return null;
}

interface Reading {
  readonly parts: unknown[];
  /** devalue numbers the parts in the order of their first use, so the parts before this one have been converted. */
  next: number;
  leafChars: number;
  isShared: boolean;
  isRare: boolean;
}

/**
 * Parses a text that may be hostile. Returns {@link RARE} if only devalue can parse or refuse it.
 * @param onShared called if the value contains an object twice
 */
export function parseFlat(text: string, onShared?: () => void): unknown {
  const parts = JSON.parse(text) as unknown[];
  if (!Array.isArray(parts)) return RARE;
  const reading: Reading = {
    parts,
    next: 0,
    leafChars: text.length,
    isShared: false,
    isRare: inheritsKeys(),
  };
  const value = unflatten(0, reading);
  if (reading.isRare) return RARE;
  if (reading.isShared) onShared?.();
  return value;
}

/** Converts the parts in place. */
function unflatten(at: unknown, reading: Reading): unknown {
  const { parts, next } = reading;
  if (at === next && next < parts.length) {
    const part = parts[reading.next++];
    return typeof part === 'object' && part !== null ? (parts[next] = revived(part, reading)) : part;
  }
  if (at === UNDEFINED) return undefined;
  const known = typeof at === 'number' && at < next ? parts[at] : undefined;
  if (known === undefined) reading.isRare = true;
  else if (typeof known === 'object' && known !== null) reading.isShared = true;
  return known;
}

function revived(part: object, reading: Reading): unknown {
  if (!Array.isArray(part)) {
    const fields = part as Record<string, unknown>;
    for (const key in fields) {
      if (key === '__proto__') reading.isRare = true;
      else fields[key] = unflatten(fields[key], reading);
    }
  } else if (typeof part[0] !== 'string')
    for (let at = 0; at < part.length; at++) part[at] = unflatten(part[at], reading);
  else if (part[0] === 'BigInt') return BigInt(part[1] as string);
  else {
    const leaf = part[0] === 'Leaf' ? unflatten(part[1], reading) : undefined;
    // Many leaves can refer to one long string.
    if (typeof leaf === 'string' && (reading.leafChars -= leaf.length) >= 0) return readLeaf(leaf);
    reading.isRare = true;
  }
  return part;
}
