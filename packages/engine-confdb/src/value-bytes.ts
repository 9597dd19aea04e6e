import { isUtf8 } from 'node:buffer';
import { isUint8Array } from 'node:util/types';
import {
  ValueType,
  f32,
  f64,
  i16,
  i32,
  i64,
  i8,
  u16,
  u32,
  u64,
  u8,
  type DatabaseValue,
  type Field,
} from '@coterie/sdk';
import { invalidArgument } from '@coterie/sdk/portable';

const numbers = new Map<number, Field<number | bigint>>([
  [ValueType.int8, i8],
  [ValueType.uint8, u8],
  [ValueType.int16, i16],
  [ValueType.uint16, u16],
  [ValueType.int32, i32],
  [ValueType.uint32, u32],
  [ValueType.float, f32],
  [ValueType.double, f64],

  [ValueType.int64, i64],
  [ValueType.uint64, u64],
]);

const NOTHING = new Uint8Array(0);

/** Encodes a value as C programs store it. Strings end with a NUL, and a missing value has no bytes. */
export function valueToBytes(stored: DatabaseValue | undefined): Uint8Array {
  if (stored === undefined) return NOTHING;
  const { type, value } = stored;
  if (typeof value === 'string') return Buffer.from(`${value}\0`);
  if (isUint8Array(value)) return value;
  const field = codecOf(type);
  if (!field) throw invalidArgument(`no value has type ${type}`);
  const bytes = new Uint8Array(field.least);
  field.encode(value, new DataView(bytes.buffer), 0);
  return bytes;
}

/** Returns the codec of a number type, or undefined for another type. */
export function codecOf(type: number): Field<number | bigint> | undefined {
  return numbers.get(type);
}

/**
 * Decodes a value; undefined if `bytes` do not fit the type. A string ends at its first NUL, which may be missing.
 * Bytes after it are refused, as in icmap, and so is text that is not UTF-8.
 */
export function valueFromBytes(type: number, bytes: Uint8Array): DatabaseValue | undefined {
  if (type === ValueType.binary) return { type, value: bytes };
  if (type === ValueType.string) {
    const nul = bytes.indexOf(0);
    if (nul >= 0 && nul < bytes.length - 1) return undefined;
    const text = nul < 0 ? bytes : bytes.subarray(0, nul);
    return isUtf8(text) ? { type, value: Buffer.from(text).toString() } : undefined;
  }
  const field = codecOf(type);
  if (!field || bytes.length !== field.least) return undefined;
  const decoded = field.decode(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length);
  return decoded.ok ? ({ type, value: decoded.value } as DatabaseValue) : undefined;
}
