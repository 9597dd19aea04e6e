import { parse, stringify } from 'devalue';

/** Bytes of the arguments of a call, of an answer and of an event, when they are serialised. */
export const MOST_BYTES = 1_000_000;
/** Far below any stack's limit, which differs between nodes and so must not decide what a command gets. */
const MOST_DEPTH = 100;

/** devalue would send the whole pool behind a Buffer, and parse a hostile date in the time zone of each node. */
const reducers = {
  Leaf(value: unknown): string | undefined {
    if (typeof value !== 'object' || value === null || isContainer(value)) return undefined;
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Date.prototype) return `D${(value as Date).getTime()}`;
    if (prototype === Buffer.prototype) return `B${(value as Buffer).toString('base64')}`;
    if (prototype === Uint8Array.prototype) return `U${Buffer.from(value as Uint8Array).toString('base64')}`;
    throw notData(value);
  },
};

/** A state, as one line of text. Objects that it shares stay shared. @throws Error unless it is plain data */
export function writeState(state: unknown): string {
  return stringify(state, reducers);
}

/** @throws Error if {@link writeState} has not written the text */
export function readState(text: string, mostBytes = Infinity): unknown {
  let left = mostBytes;
  const Leaf = (leaf: string): unknown => {
    // Many leaves can refer to one long string.
    if (typeof leaf !== 'string' || (left -= leaf.length) < 0) throw new RangeError('too large');
    if (leaf[0] === 'D') return new Date(Number(leaf.slice(1)));
    const bytes = Buffer.from(leaf.slice(1), 'base64');
    return leaf[0] === 'B' ? bytes : new Uint8Array(bytes);
  };
  const refuse = (): never => {
    throw new TypeError('not a leaf');
  };
  return parse(text, { Leaf, Date: refuse, ArrayBuffer: refuse });
}

/** Arguments, an answer or an event, as one line of text. @throws Error unless it is plain data within the limits */
export function writeValue(value: unknown): string {
  measure(value, 0, MOST_BYTES);
  const text = writeState(value);
  if (text.length > MOST_BYTES / 3 && Buffer.byteLength(text) > MOST_BYTES) throw tooLarge();
  return text;
}

/** For hostile text: time and memory are linear, also for whoever walks the value. @throws Error as {@link writeValue} */
export function readValue(text: string): unknown {
  const value = readState(text, 2 * MOST_BYTES);
  measure(value, 0, MOST_BYTES);
  return value;
}

/** Returns what is left of `budget`. What a value shares counts each time, so a cycle is refused, too. */
function measure(value: unknown, depth: number, budget: number): number {
  let left = budget - 1;
  if (typeof value === 'string') left -= value.length;
  else if (typeof value === 'function' || typeof value === 'symbol') throw notData(value);
  else if (typeof value === 'object' && value !== null) {
    if (depth > MOST_DEPTH) throw new RangeError(`a value is cyclic, or more than ${MOST_DEPTH} levels deep`);
    if (value instanceof Uint8Array) left -= value.length;
    else if (isContainer(value)) {
      const parts = Symbol.iterator in value ? (value as Iterable<unknown>) : Object.entries(value).flat();
      for (const part of parts) left = measure(part, depth + 1, left);
    } else if (!(value instanceof Date)) throw notData(value);
  }
  if (left < 0) throw tooLarge();
  return left;
}

const containers = new Set<unknown>([Object.prototype, Array.prototype, Map.prototype, Set.prototype, null]);

/** Subclasses are none: another member would get the base class. */
function isContainer(value: object): boolean {
  return containers.has(Object.getPrototypeOf(value));
}

function notData(value: object | symbol): TypeError {
  const what = typeof value === 'object' ? `an instance of ${value.constructor?.name}` : `a ${typeof value}`;
  return new TypeError(`${what} is not plain data`);
}

function tooLarge(): RangeError {
  return new RangeError(`a value has more than ${MOST_BYTES} bytes`);
}
