import { types } from 'node:util';
import { notPlainData } from '@coterie/contract/portable';
import { parse, stringify } from 'devalue';
import { RARE, parseFlat, writeFlat, type Reuse } from './flat.js';
import { isContainer, readLeaf, writeLeaf } from './leaf.js';
import { LimitError } from './limit-error.js';
import { inProgramRealm, prototypeOf } from './prototype.js';
import { readIfFaster } from './reader-choice.js';
import { UNREAD } from './shaped-reader.js';

/** The limit for the serialised arguments of a call, for an answer and for an event. */
export const MAX_VALUE_BYTES = 1_000_000;
/** Far below any stack's limit, which differs between nodes and so must not decide what a command gets. */
const MAX_DEPTH = 100;

/** Plain data, as one line of text. Objects that it shares stay shared. @throws Error unless it is plain data */
export function writeState(state: unknown): string {
  return stringify(state, { Leaf: (value: unknown) => writeLeaf(value, state) });
}

/** @throws Error if {@link writeState} has not written the text */
export function readState(text: string, maxBytes = Infinity): unknown {
  let left = maxBytes;
  const Leaf = (leaf: string): unknown => {
    // Many leaves can refer to one long string.
    if (typeof leaf !== 'string' || (left -= leaf.length) < 0) throw new RangeError('too large');
    return readLeaf(leaf);
  };
  const refuse = (): never => {
    throw new TypeError('not a leaf');
  };
  return inProgramRealm(parse(text, { Leaf, Date: refuse, ArrayBuffer: refuse }));
}

/** Marks a value that JSON holds exactly. That is true of most values, and JSON is much faster. */
export const PLAIN = 'j';

/** Arguments, an answer or an event, as one line of text. @throws Error unless it is plain data within the limits */
export function writeValue(value: unknown): string {
  return value === undefined ? '' : write(value, 'all');
}

/** Like {@link writeValue}, but an object that the value contains twice is written twice, as JSON always does. */
export function writeUnshared(value: unknown): string {
  return write(value, 'primitives');
}

/** Like {@link writeValue}, but faster, for a text that nobody stores or digests. Shared objects may become copies. */
export function writeQuickly(value: unknown): string {
  return value === undefined ? '' : write(value, 'none');
}

function write(value: unknown, reuse: Reuse): string {
  const text = checkValue(value)
    ? PLAIN + JSON.stringify(value)
    : (writeFlat(value, reuse) ?? writeState(reuse === 'all' ? value : copyOf(value)));
  if (text.length <= MAX_VALUE_BYTES / 3 || Buffer.byteLength(text) <= MAX_VALUE_BYTES) return text;
  if (reuse === 'none') return write(value, 'all');
  throw tooLarge();
}

/**
 * Parses untrusted text. Time and memory are linear in its length, also for code that walks the value.
 * @throws Error like {@link writeValue}
 */
export function readValue(text: string): unknown {
  if (text === '') return undefined;
  const value: unknown = parseAny(text);
  checkValue(value);
  return value;
}

/**
 * Parses trusted text, which {@link writeValue} has written.
 * @param onShared called if the value may contain an object twice
 */
export function parseValue(text: string, onShared?: () => void): unknown {
  const value = readIfFaster(text);
  return value === UNREAD ? parseAny(text, onShared) : inProgramRealm(value);
}

function parseAny(text: string, onShared?: () => void): unknown {
  const value: unknown = text[0] === PLAIN ? JSON.parse(text.slice(1)) : parseFlat(text, onShared);
  if (value !== RARE) return inProgramRealm(value);
  onShared?.();
  return readState(text, 2 * MAX_VALUE_BYTES);
}

/** Copies plain data. Unlike `structuredClone`, it copies a shared object at each place, and keeps the class Buffer. */
export function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return Array.prototype.map.call(value, copyOf);
  if (!isContainer(value)) return readLeaf(writeLeaf(value)!);
  if (types.isMap(value)) return new Map(copyOf([...value]) as [unknown, unknown][]);
  if (types.isSet(value)) return new Set(copyOf([...value]) as unknown[]);
  const copy = Object.assign(prototypeOf(value) === null ? Object.create(null) : {}, value) as Record<
    string,
    unknown
  >;
  for (const key of Object.keys(copy)) copy[key] = copyOf(copy[key]);
  return copy;
}

interface Walk {
  readonly whole: unknown;
  /** The remaining byte budget. Each part costs at least one byte, and a shared part counts each time. */
  left: number;
  isJson: boolean;
}

/** Returns whether JSON holds the value exactly. @throws Error unless it is plain data within the limits */
export function checkValue(value: unknown): boolean {
  const walk = { whole: value, left: MAX_VALUE_BYTES, isJson: true };
  visit(value, 0, walk);
  return walk.isJson;
}

function visit(value: unknown, depth: number, walk: Walk): void {
  walk.left -= typeof value === 'string' ? value.length + 1 : 1;
  if (walk.left < 0) throw tooLarge();
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return;
  if (typeof value === 'number') walk.isJson &&= Number.isFinite(value) && !Object.is(value, -0);
  else if (typeof value === 'object') visitParts(value, depth + 1, walk);
  else if (typeof value === 'function' || typeof value === 'symbol')
    throw new TypeError(notPlainData(value, walk.whole));
  else {
    walk.isJson = false;
    if (typeof value === 'bigint') visit(value.toString(16), depth, walk);
  }
}

function visitParts(value: object, depth: number, walk: Walk): void {
  if (depth > MAX_DEPTH) throw new RangeError(`a value is cyclic, or more than ${MAX_DEPTH} levels deep`);
  const prototype = prototypeOf(value);
  if (prototype === Array.prototype) {
    for (const item of value as unknown[]) visit(item, depth, walk);
    return;
  }
  walk.isJson &&= prototype === Object.prototype;
  if (prototype === Date.prototype) return;
  if (prototype === Object.prototype || prototype === null) {
    // V8 reads a field fastest within `for...in`, and drops this form of the test for an own field.
    for (const key in value) {
      if (!Object.prototype.hasOwnProperty.call(value, key)) continue;
      // A handler that copies such a key would change a prototype, and a state with it cannot be serialised.
      if (key === '__proto__') throw new TypeError('the key __proto__ is not plain data');
      walk.left -= key.length;
      visit((value as Record<string, unknown>)[key], depth, walk);
    }
  } else if (isContainer(value)) for (const part of value as Iterable<unknown>) visit(part, depth, walk);
  else if (types.isUint8Array(value)) walk.left -= value.length;
  else if (!types.isDate(value)) throw new TypeError(notPlainData(value, walk.whole));
  if (walk.left < 0) throw tooLarge();
}

function tooLarge(): RangeError {
  return new LimitError('TOO_LARGE', `a value has more than ${MAX_VALUE_BYTES} bytes`);
}
