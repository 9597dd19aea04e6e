import { types } from 'node:util';

/** The approximate number of values that {@link fingerprintOfSample} visits, which takes a few milliseconds. */
export const SAMPLED = 50_000;
/** Characters or bytes that cost as much as one value. */
const PER_VALUE = 32;
/** The minimum budget per item of a sampled collection. */
const PER_ITEM = 16;

const float = new Float64Array(1);
const halves = new Int32Array(float.buffer);

/** A bijection of 32-bit integers in which each input bit affects all output bits. */
function scramble(value: number): number {
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return value ^ (value >>> 16);
}

const pair = (first: number, second: number): number =>
  scramble(Math.imul(first, 0x9e3779b1) + 1 + scramble(second));
const WEIGHTS = Int32Array.from({ length: 256 }, (_, byte) => pair(1, byte));

function ofText(text: string, first = 0, stride = 1): number {
  let hash = text.length;
  for (let at = first; at < text.length; at += stride)
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193) ^ (hash >>> 15);
  return hash;
}

function ofScalar(value: unknown): number {
  if (typeof value !== 'number' && !types.isDate(value)) return ofText(String(value));
  // -0 and the many NaNs need not survive a state transfer.
  float[0] = Number(value) + 0;
  return Number.isNaN(float[0]) ? 0 : pair(halves[0]!, halves[1]!);
}

const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView) =>
  new Uint8Array(buffer, byteOffset, byteLength);
const isScalar = (value: unknown) => typeof value !== 'object' || value === null || types.isDate(value);

/**
 * A 32-bit hash of a decoded state that ignores order: members may list the same Map or Set differently. Bytes count as
 * a multiset too, and so does a state that is one text, because an engine may have serialised a Map into them.
 */
export function fingerprint(state: unknown): number {
  return unordered(typeof state === 'string' ? Buffer.from(state) : state);
}

function unordered(value: unknown): number {
  if (isScalar(value)) return ofScalar(value);
  let sum = 0;
  if (ArrayBuffer.isView(value)) {
    const bytes = bytesOf(value);
    for (let at = 0; at < bytes.length; at++) sum = (sum + WEIGHTS[bytes[at]!]!) | 0;
  } else if (Symbol.iterator in (value as object)) {
    for (const item of value as Iterable<unknown>) sum = (sum + pair(2, unordered(item))) | 0;
  } else {
    for (const [key, item] of Object.entries(value as object))
      sum = (sum + pair(ofText(key), unordered(item))) | 0;
  }
  return sum;
}

/**
 * An order-sensitive 32-bit hash of plain data, at a bounded cost. If a collection exceeds the budget, only its size
 * and every nth item are hashed. `phase` selects the items, so successive phases cover the whole collection.
 */
export function fingerprintOfSample(state: unknown, phase: number): number {
  const path = new Set<unknown>();
  const visit = (value: unknown, budget: number, turn: number): number => {
    if (typeof value === 'string' || ArrayBuffer.isView(value)) {
      const run = typeof value === 'string' ? value : bytesOf(value);
      const stride = Math.ceil(run.length / (Math.max(budget, PER_ITEM) * PER_VALUE)) || 1;
      if (typeof run === 'string') return ofText(run, turn % stride, stride);
      let hash = run.length;
      for (let at = turn % stride; at < run.length; at += stride) hash = pair(hash, run[at]!);
      return hash;
    }
    if (isScalar(value)) return ofScalar(value);
    if (budget < 1 / PER_ITEM || path.size > 100 || path.has(value)) return 0;
    const record = value as Record<string, unknown>;
    const listed = types.isMap(value) || types.isSet(value) || Array.isArray(value);
    const keys = listed ? undefined : Object.keys(record);
    const size = keys?.length ?? (Array.isArray(value) ? value.length : (value as Set<unknown>).size);
    const taken = Math.min(size, Math.max(PER_ITEM, Math.floor(budget / PER_ITEM)));
    const stride = Math.ceil(size / taken);
    const inner = (item: unknown) => visit(item, budget / taken, Math.floor(turn / stride));
    let hash = size;
    let index = 0;
    const take = (key: unknown, item: unknown): void => {
      if (index++ % stride === turn % stride) hash = pair(pair(hash, inner(key)), inner(item));
    };
    path.add(value);
    if (keys !== undefined) for (const key of keys) take(key, record[key]);
    else if (types.isMap(value)) value.forEach((item, key) => take(key, item));
    else for (const item of value as Iterable<unknown>) take(0, item);
    path.delete(value);
    return hash;
  };
  return visit(state, SAMPLED, phase);
}
