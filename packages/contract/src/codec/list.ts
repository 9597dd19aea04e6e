import { argumentOutOfRange, invalidArgument } from '../portable/invalid-argument.js';
import { checkItems } from './check.js';
import { type Counted, type Field, Fault, isFault, bytesOf, field, fixed, roundUp, within } from './field.js';

/**
 * Creates a fixed-size array with room for `capacity` items. Encoding fills the unused items with zeros, and decoding
 * returns all `capacity` items.
 */
export function array<T>(item: Field<T>, capacity: number): Field<readonly T[]>;
/**
 * Creates a fixed-size array with room for `capacity` items. An earlier field, which `by` names, holds the number of
 * items in use.
 */
export function array<T, By extends string>(
  item: Field<T>,
  capacity: number,
  by: By,
): Counted<readonly T[], By>;
export function array<T>(item: Field<T>, capacity: number, by?: string): Field<readonly T[]> {
  if (item.extent !== 'fixed') throw invalidArgument('the items of an array must have a fixed size');
  const width = item.least * capacity;
  return fixed<readonly T[]>(item.align, width, {
    ...(by === undefined ? {} : { by }),
    check: (values) => checkItems(item, values),
    encode(values, into, offset) {
      if (values.length > capacity)
        throw argumentOutOfRange(`${values.length} items, ${capacity} are the most`);
      const end = encodeItems(item, values, into, offset);
      bytesOf(into).fill(0, end, offset + width);
      return offset + width;
    },
    read(from, at, end, count) {
      const n = by === undefined ? capacity : count;
      if (n > capacity || n < 0) return new Fault(`${n} items announced, ${capacity} are the most`);
      return readItems(item, from, at, end, n);
    },
  });
}

/**
 * Creates a list whose items continue to the end of the message body. Use it as the last field of a struct, or as a
 * whole body.
 */
export function list<T>(item: Field<T>): Field<readonly T[]>;
/**
 * Creates a list whose number of items is stored in an earlier field, which `by` names. Encoding fills in that number
 * automatically.
 */
export function list<T, By extends string>(item: Field<T>, by: By): Counted<readonly T[], By>;
export function list<T>(item: Field<T>, by?: string): Field<readonly T[]> {
  if (item.extent === 'rest') throw invalidArgument('an item of a list cannot take all that is left');
  if (item.least === 0) throw invalidArgument('an item of a list takes at least one byte');
  return field<readonly T[]>({
    ...(by === undefined ? {} : { by }),
    align: item.align,
    least: 0,
    extent: by === undefined ? 'rest' : 'varies',
    size(values) {
      if (item.extent === 'fixed') return values.length * item.least;
      let sum = 0;
      for (const value of values) sum += stride(item, value);
      return sum;
    },
    check: (values) => checkItems(item, values),
    encode: (values, into, offset) => encodeItems(item, values, into, offset),
    read: (from, at, end, count) => readItems(item, from, at, end, by === undefined ? undefined : count),
  });
}

/** The bytes from one item to the next: as in an array in C, each begins at a multiple of its alignment. */
function stride<T>(item: Field<T>, value: T): number {
  return item.extent === 'fixed' ? item.least : roundUp(item.size(value), item.align);
}

function encodeItems<T>(item: Field<T>, values: readonly T[], into: DataView, offset: number): number {
  let at = offset;
  for (const value of values) {
    const end = item.encode(value, into, at);
    at += stride(item, value);
    if (end < at) bytesOf(into).fill(0, end, at);
  }
  return at;
}

/** `count` undefined: reads items up to the end. */
function readItems<T>(
  item: Field<T>,
  from: DataView,
  start: number,
  end: number,
  count: number | undefined,
): T[] | Fault {
  if (count !== undefined && count * item.least > end - start) {
    return new Fault(`${count} items announced, ${end - start} bytes there`);
  }
  const values: T[] = [];
  let at = start;
  while (count === undefined ? at < end : values.length < count) {
    if (end - at < item.least) return new Fault(`${Math.max(0, end - at)} bytes there`, `[${values.length}]`);
    const value = item.read(from, at, end, Infinity);
    if (isFault(value)) return within(value, `[${values.length}]`);
    values.push(value);
    at += stride(item, value);
  }
  return values;
}
