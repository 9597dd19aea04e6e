import { types } from 'node:util';
import { notPlainData } from '@coterie/contract/portable';
import { parse, stringify } from 'devalue';
import { LimitError } from './limit-error.js';
import { inProgramRealm, prototypeOf } from './prototype.js';

/** The limit for the serialised arguments of a call, for an answer and for an event. */
export const MAX_VALUE_BYTES = 1_000_000;
/** Far below any stack's limit, which differs between nodes and so must not decide what a command gets. */
const MAX_DEPTH = 100;

/** devalue would send the whole pool behind a Buffer, and parse a hostile date in the time zone of each node. */
export function writeLeaf(value: unknown, whole?: unknown): string | undefined {
  if (typeof value !== 'object' || value === null || isContainer(value)) return undefined;
  const prototype = prototypeOf(value);
  // Fake timers replace `Date` with a subclass, whose instances name the real class as their constructor.
  if (types.isDate(value) && (prototype === Date.prototype || value.constructor.name === 'Date'))
    return `D${value.getTime()}`;
  if (prototype === Buffer.prototype) return `B${(value as Buffer).toString('base64')}`;
  if (prototype === Uint8Array.prototype) return `U${Buffer.from(value as Uint8Array).toString('base64')}`;
  throw new TypeError(notPlainData(value, whole));
}

export function readLeaf(leaf: string): unknown {
  if (leaf[0] === 'D') return new Date(Number(leaf.slice(1)));
  const bytes = Buffer.from(leaf.slice(1), 'base64');
  return leaf[0] === 'B' ? bytes : new Uint8Array(bytes);
}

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
const PLAIN = 'j';

/** Arguments, an answer or an event, as one line of text. @throws Error unless it is plain data within the limits */
export function writeValue(value: unknown): string {
  if (value === undefined) return '';
  const text = checkValue(value) ? PLAIN + JSON.stringify(value) : writeState(value);
  if (text.length > MAX_VALUE_BYTES / 3 && Buffer.byteLength(text) > MAX_VALUE_BYTES) throw tooLarge();
  return text;
}

/**
 * Parses untrusted text. Time and memory are linear in its length, also for code that walks the value.
 * @throws Error like {@link writeValue}
 */
export function readValue(text: string): unknown {
  if (text === '') return undefined;
  const value: unknown = parseValue(text);
  checkValue(value);
  return value;
}

/** Parses trusted text, which {@link writeValue} has written. */
export function parseValue(text: string): unknown {
  return text[0] === PLAIN ? inProgramRealm(JSON.parse(text.slice(1))) : readState(text, 2 * MAX_VALUE_BYTES);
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
  if (prototype === Object.prototype || prototype === null) {
    for (const key of Object.keys(value)) {
      // A handler that copies such a key would change a prototype, and a state with it cannot be serialised.
      if (key === '__proto__') throw new TypeError('the key __proto__ is not plain data');
      walk.left -= key.length;
      visit((value as Record<string, unknown>)[key], depth, walk);
    }
  } else if (isContainer(value)) for (const part of value as Iterable<unknown>) visit(part, depth, walk);
  else if (value instanceof Uint8Array || prototype === Uint8Array.prototype)
    walk.left -= (value as Uint8Array).length;
  else if (!types.isDate(value)) throw new TypeError(notPlainData(value, walk.whole));
  if (walk.left < 0) throw tooLarge();
}

const containers = new Set<unknown>([Object.prototype, Array.prototype, Map.prototype, Set.prototype, null]);

/** Subclasses do not count: another member would get the base class. */
function isContainer(value: object): boolean {
  return containers.has(prototypeOf(value));
}

function tooLarge(): RangeError {
  return new LimitError('TOO_LARGE', `a value has more than ${MAX_VALUE_BYTES} bytes`);
}
