import { isUtf8 } from 'node:buffer';
import { argumentOutOfRange } from '../portable/invalid-argument.js';
import { checkBytes, checkText } from './check.js';
import { type Counted, type Field, Fault, isFault, bytesOf, field, fixed } from './field.js';

/** Creates a field of exactly `length` bytes. The decoded value is a view of the message, not a copy. */
export function bytes(length: number): Field<Uint8Array>;
/**
 * Creates a field of bytes whose length is stored in an earlier field, which `by` names. Encoding fills in the length
 * automatically.
 */
export function bytes<By extends string>(by: By): Counted<Uint8Array, By>;
export function bytes(length: number | string): Field<Uint8Array> {
  return typeof length === 'number' ? fixedBytes(length) : countedBytes(length);
}

function fixedBytes(length: number): Field<Uint8Array> {
  return fixed(1, length, {
    check: checkBytes,
    encode(value, into, offset) {
      if (value.length !== length) throw argumentOutOfRange(`${value.length} bytes instead of ${length}`);
      bytesOf(into).set(value, offset);
      return offset + length;
    },
    read: (from, at) => view(from, at, length),
  });
}

function countedBytes(by: string): Field<Uint8Array> {
  return field({
    by,
    align: 1,
    least: 0,
    extent: 'varies',
    size: (value) => value.length,
    check: checkBytes,
    encode: copy,
    read: (from, at, end, count) =>
      count > end - at ? new Fault(`${count} bytes announced, ${end - at} there`) : view(from, at, count),
  });
}

/**
 * A field that takes all remaining bytes. The decoded value is a view of the message, not a copy. Use it as the last
 * field of a struct, or as a whole message body.
 */
export const rest: Field<Uint8Array> = field({
  align: 1,
  least: 0,
  extent: 'rest',
  size: (value) => value.length,
  check: checkBytes,
  encode: copy,
  read: (from, at, end) => view(from, at, end - at),
});
/** The codec for a message body of plain bytes. It is an alias of {@link rest}. */
export const raw = rest;

/**
 * Creates a field that consists of a length, followed by room for `capacity` bytes. Encoding fills the unused bytes
 * with zeros. These fields correspond to corosync's types:
 * - `boundedBytes(slot(u32), 128)` is `mar_cpg_name_t`.
 * - `boundedBytes(slot(u16), 256)` is `mar_name_t`.
 * - `boundedBytes(u16, 256)` is `cs_name_t`.
 */
export function boundedBytes(length: Field<number>, capacity: number): Field<Uint8Array> {
  const width = length.least + capacity;
  return fixed(length.align, width, {
    check: checkBytes,
    encode(value, into, offset) {
      if (value.length > capacity)
        throw argumentOutOfRange(`${value.length} bytes, ${capacity} are the most`);
      const start = length.encode(value.length, into, offset);
      const memory = bytesOf(into);
      memory.set(value, start);
      memory.fill(0, start + value.length, offset + width);
      return offset + width;
    },
    read(from, at, end) {
      const n = length.read(from, at, end, Infinity);
      if (isFault(n)) return n;
      if (n > capacity || n < 0) return new Fault(`length ${n}, ${capacity} is the most`);
      return view(from, at + length.least, n);
    },
  });
}

/** Creates a field with the layout of {@link boundedBytes} whose value is a string, encoded as UTF-8. */
export function boundedString(length: Field<number>, capacity: number): Field<string> {
  const inner = boundedBytes(length, capacity);
  return fixed(inner.align, inner.least, {
    check: checkText,
    encode(value, into, offset) {
      const text = Buffer.from(value);
      if (text.length <= capacity) return inner.encode(text, into, offset);
      const start = JSON.stringify(`${value.slice(0, 20)}...`);
      throw argumentOutOfRange(`the text ${start} has ${text.length} bytes, ${capacity} are the most`);
    },
    read(from, at, end) {
      const value = inner.read(from, at, end, Infinity);
      return isFault(value) ? value : utf8(value);
    },
  });
}

/**
 * Creates a field for a C `char[capacity]`. It holds at most `capacity - 1` bytes of UTF-8 text, padded with NUL bytes.
 */
export function cstring(capacity: number): Field<string> {
  return fixed(1, capacity, {
    check: checkText,
    encode(value, into, offset) {
      const text = Buffer.from(value);
      if (text.length >= capacity || text.includes(0)) {
        throw argumentOutOfRange(`text with a NUL or of ${text.length} bytes, ${capacity - 1} are the most`);
      }
      const memory = bytesOf(into);
      memory.set(text, offset);
      memory.fill(0, offset + text.length, offset + capacity);
      return offset + capacity;
    },
    read(from, at) {
      const all = view(from, at, capacity);
      const end = all.indexOf(0);
      return end < 0 ? new Fault(`no NUL within ${capacity} bytes`) : utf8(all.subarray(0, end));
    },
  });
}

function utf8(text: Uint8Array): string | Fault {
  if (!isUtf8(text)) return new Fault('not UTF-8');
  return Buffer.from(text.buffer, text.byteOffset, text.length).toString();
}

function view(from: DataView, at: number, length: number): Uint8Array {
  return new Uint8Array(from.buffer, from.byteOffset + at, length);
}

function copy(value: Uint8Array, into: DataView, offset: number): number {
  bytesOf(into).set(value, offset);
  return offset + value.length;
}
