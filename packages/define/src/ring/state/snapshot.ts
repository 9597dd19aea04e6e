import { types } from 'node:util';
import { inProgramRealm } from '../../wire/prototype.js';
import { readLeaf, writeLeaf } from '../../wire/leaf.js';

/*
 * A state in devalue's format: a JSON array of its values, which refer to each other by position. devalue itself
 * recurses, and works in one go. This code reads and writes any depth, and can pause between the lines into which it
 * breaks the array.
 */

const VALUES_PER_LINE = 10_000;
/** The values that negative positions stand for. */
const CONSTANTS = new Map<number, unknown>([
  [-1, undefined],
  [-3, NaN],
  [-4, Infinity],
  [-5, -Infinity],
  [-6, -0],
]);
const HOLE = -2;
const SPARSE = -7;

type Fields = Record<string, unknown>;

/** Runs all steps of a generator. */
export function drain<T>(steps: Generator<undefined, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Objects that the state shares stay shared. @throws TypeError unless it is plain data */
export function* flatten(state: object): Generator<undefined, string> {
  const values: unknown[] = [];
  const positions = new Map<unknown, number>();
  const refer = (value: unknown): number => {
    if (
      value === undefined ||
      (typeof value === 'number' && (!Number.isFinite(value) || Object.is(value, -0)))
    )
      for (const [position, constant] of CONSTANTS) if (Object.is(value, constant)) return position;
    if (typeof value === 'number' || (typeof value === 'string' && value.length < 40))
      return values.push(value) - 1;
    let position = positions.get(value);
    if (position === undefined) positions.set(value, (position = values.push(value) - 1));
    return position;
  };
  refer(state);
  const lines: string[] = [];
  for (let at = 0; at < values.length;) {
    if (at > 0) yield;
    const line: unknown[] = [];
    while (at < values.length && line.length < VALUES_PER_LINE) line.push(flat(values[at++], refer));
    lines.push(JSON.stringify(line).slice(1, -1));
  }
  return `[${lines.join(',\n')}]`;
}

function flat(value: unknown, refer: (value: unknown) => number): unknown {
  if (typeof value === 'function' || typeof value === 'symbol')
    throw new TypeError(`a ${typeof value} is not plain data`);
  if (typeof value === 'bigint') return ['BigInt', `${value}`];
  if (typeof value !== 'object' || value === null) return value;
  const leaf = writeLeaf(value);
  if (leaf !== undefined) return ['Leaf', refer(leaf)];
  if (Array.isArray(value)) {
    const isDense = !value.includes(undefined);
    if (isDense) return value.map((item) => refer(item));
    const indices = Object.keys(value)
      .filter((key) => /^\d+$/.test(key))
      .map(Number);
    return [SPARSE, value.length, ...indices.flatMap((index) => [index, refer(value[index])])];
  }
  if (types.isSet(value)) return ['Set', ...Array.from(value, refer)];
  if (types.isMap(value)) {
    const parts: unknown[] = ['Map'];
    value.forEach((item, key) => parts.push(refer(key), refer(item)));
    return parts;
  }
  if (Object.hasOwn(value, '__proto__')) throw new TypeError('the key __proto__ is not plain data');
  const fields: Fields = { ...value };
  if (Object.getOwnPropertySymbols(fields).length > 0)
    throw new TypeError('a symbol as a key is not plain data');
  for (const key of Object.keys(fields)) fields[key] = refer(fields[key]);
  return Object.getPrototypeOf(value) === null ? ['null', ...Object.entries(fields).flat()] : fields;
}

/** @throws Error for a text that is no state */
export function* unflatten(text: string): Generator<undefined, object> {
  const flats: unknown[] = [];
  for (const line of text.slice(1, -1).split(',\n')) {
    if (flats.length > 0) yield;
    for (const each of JSON.parse(`[${line}]`) as unknown[]) flats.push(each);
  }
  const values: unknown[] = [];
  for (const each of flats)
    if (values.push(Array.isArray(each) ? allocate(each, flats) : each) % VALUES_PER_LINE === 0) yield;
  const valueAt = (position: number): unknown => (position < 0 ? CONSTANTS.get(position) : values[position]);
  for (let at = 0; at < flats.length;) {
    const each = flats[at];
    if (Array.isArray(each)) fill(values[at], each as number[], valueAt);
    else if (typeof each === 'object' && each !== null)
      for (const key of Object.keys(each)) (each as Fields)[key] = valueAt((each as Fields)[key] as number);
    if (++at % VALUES_PER_LINE === 0) yield;
  }
  return inProgramRealm(values[0] as object);
}

function allocate([tag, part]: unknown[], flats: readonly unknown[]): unknown {
  if (typeof tag !== 'string') return [];
  if (tag === 'Map') return new Map();
  if (tag === 'Set') return new Set();
  if (tag === 'null') return Object.create(null);
  if (tag === 'BigInt') return BigInt(part as string);
  if (tag === 'Leaf') return readLeaf(flats[part as number] as string);
  throw new TypeError(`a snapshot has the unknown type ${tag}`);
}

function fill(value: unknown, parts: readonly number[], valueAt: (position: number) => unknown): void {
  const tag: unknown = parts[0];
  if (value instanceof Set) for (let at = 1; at < parts.length; at++) value.add(valueAt(parts[at]!));
  else if (value instanceof Map)
    for (let at = 1; at < parts.length; at += 2) value.set(valueAt(parts[at]!), valueAt(parts[at + 1]!));
  else if (tag === 'null' || tag === SPARSE)
    for (let at = tag === SPARSE ? 2 : 1; at < parts.length; at += 2)
      (value as Fields)[parts[at]!] = valueAt(parts[at + 1]!);
  else if (Array.isArray(value))
    parts.forEach((position, at) => position === HOLE || (value[at] = valueAt(position)));
  if (Array.isArray(value)) value.length = tag === SPARSE ? parts[1]! : parts.length;
}
