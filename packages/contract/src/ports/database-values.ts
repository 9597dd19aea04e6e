import { isUint8Array } from 'node:util/types';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { ValueType, type DatabaseValue } from './database.js';

/** Bytes that a string or binary value may have (ICMAP_MAX_VALUE_LEN). */
const MAX_VALUE_BYTES = 16 * 1024;

const KEY = /^[A-Za-z0-9._\-/:]{3,255}$/;

export function isDatabaseKey(key: string): boolean {
  return KEY.test(key);
}

/** The bounds have the type of the values: bigint for 64 bits, and otherwise number. */
type Range = { readonly min: number; readonly max: number } | { readonly min: bigint; readonly max: bigint };

const ranges = new Map<ValueType, Range>([
  [ValueType.int8, { min: -0x80, max: 0x7f }],
  [ValueType.uint8, { min: 0, max: 0xff }],
  [ValueType.int16, { min: -0x8000, max: 0x7fff }],
  [ValueType.uint16, { min: 0, max: 0xffff }],
  [ValueType.int32, { min: -0x8000_0000, max: 0x7fff_ffff }],
  [ValueType.uint32, { min: 0, max: 0xffff_ffff }],
  [ValueType.int64, { min: -(2n ** 63n), max: 2n ** 63n - 1n }],
  [ValueType.uint64, { min: 0n, max: 2n ** 64n - 1n }],
]);

const typeNames = new Map<number, string>(Object.entries(ValueType).map(([name, type]) => [type, name]));

/** The smallest and the largest value of an integer type. Undefined for other types. */
export function integerRange(type: ValueType): Range | undefined {
  return ranges.get(type);
}

/** @throws CoterieError COTERIE_E_DATABASE_VALUE */
export function checkValue(key: string, value: DatabaseValue): void {
  const reason = invalid(value);
  if (reason !== undefined) throw new CoterieError('COTERIE_E_DATABASE_VALUE', `${key}: ${reason}`);
}

function invalid({ type, value }: DatabaseValue): string | undefined {
  const name = typeNames.get(type);
  if (name === undefined) return `${String(type)} is not a value type`;
  switch (type) {
    case ValueType.int64:
    case ValueType.uint64: {
      if (typeof value !== 'bigint') return `${name} needs a bigint`;
      const fits = type === ValueType.int64 ? BigInt.asIntN(64, value) : BigInt.asUintN(64, value);
      return fits === value ? undefined : `${value} is out of the range of ${name}`;
    }
    case ValueType.float:
    case ValueType.double:
      return typeof value === 'number' ? undefined : `${name} needs a number`;
    case ValueType.string:
      if (typeof value !== 'string') return 'string needs a string';
      if (value.includes('\0')) return 'a string cannot hold a NUL character';
      return tooLong(value.length > MAX_VALUE_BYTES / 4 ? Buffer.byteLength(value) : value.length);
    case ValueType.binary:
      return isUint8Array(value) ? tooLong(value.length) : 'binary needs a Uint8Array';
    default: {
      const range = ranges.get(type);
      if (range && Number.isInteger(value) && value >= range.min && value <= range.max) return undefined;
      return `${String(value)} is not an integer in the range of ${name}`;
    }
  }
}

function tooLong(bytes: number): string | undefined {
  return bytes > MAX_VALUE_BYTES ? `${bytes} bytes are more than ${MAX_VALUE_BYTES}` : undefined;
}

export function sameValue(a: DatabaseValue, b: DatabaseValue): boolean {
  if (a.type !== b.type) return false;
  if (a.type !== ValueType.binary) return Object.is(a.value, b.value);
  return Buffer.compare(a.value, b.value as Uint8Array) === 0;
}

/** The value plus `step`, wrapped around at the ends of its type. Returns undefined if the value is not an integer. */
export function stepped(old: DatabaseValue, step: number): DatabaseValue | undefined {
  const { type, value } = old;
  if (type === ValueType.int64) return { type, value: BigInt.asIntN(64, value + BigInt(step)) };
  if (type === ValueType.uint64) return { type, value: BigInt.asUintN(64, value + BigInt(step)) };
  const { min, max } = ranges.get(type) ?? {};
  if (typeof min !== 'number' || typeof max !== 'number') return undefined;
  const count = max - min + 1;
  const rest = ((value as number) + step - min) % count;
  return { type, value: min + (rest < 0 ? rest + count : rest) } as DatabaseValue;
}
