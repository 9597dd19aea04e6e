import { invalidArgument } from '../portable/invalid-argument.js';
import { expected, faultOf } from './check.js';
import { type Field, Fault, bytesOf, fixed } from './field.js';
import { inlined, inlineOf, inlineScalar, zeros } from './inline.js';

type Check = (value: unknown) => Fault | undefined;

function integer(min: number, max: number): Check {
  return (value) =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max
      ? undefined
      : expected(`an integer from ${min} to ${max}`, value);
}

function bigInteger(min: bigint, max: bigint): Check {
  return (value) =>
    typeof value === 'bigint' && value >= min && value <= max
      ? undefined
      : expected(`a bigint from ${min} to ${max}`, value);
}

/** @param round makes what is read back of a number. It may lose precision, but must not overflow */
function float(round: (value: number) => number): Check {
  return (value) =>
    typeof value === 'number' && Number.isFinite(round(value)) === Number.isFinite(value)
      ? undefined
      : expected('a number in the range of the type', value);
}

/**
 * `encode` wraps integers around as C does: a {@link u32} turns -1 into 4294967295. `check` refuses such values.
 * @param type the name that DataView has for it; undefined if it has none
 */
function scalar<T>(
  width: number,
  type: string | undefined,
  check: Check,
  read: (from: DataView, at: number) => T | Fault,
  write: (into: DataView, at: number, value: T) => void,
): Field<T> {
  const made = fixed<T>(width, width, {
    encode(value, into, offset) {
      write(into, offset, value);
      return offset + width;
    },
    read,
    check,
  });
  return type === undefined ? made : inlined(made, inlineScalar(type));
}

/** An unsigned 8-bit integer. */
export const u8 = scalar<number>(
  1,
  'Uint8',
  integer(0, 0xff),
  (from, at) => from.getUint8(at),
  (into, at, value) => into.setUint8(at, value),
);
/** A signed 8-bit integer. */
export const i8 = scalar<number>(
  1,
  'Int8',
  integer(-0x80, 0x7f),
  (from, at) => from.getInt8(at),
  (into, at, value) => into.setInt8(at, value),
);
/** An unsigned 16-bit integer in little-endian byte order. */
export const u16 = scalar<number>(
  2,
  'Uint16',
  integer(0, 0xffff),
  (from, at) => from.getUint16(at, true),
  (into, at, value) => into.setUint16(at, value, true),
);
/** A signed 16-bit integer in little-endian byte order. */
export const i16 = scalar<number>(
  2,
  'Int16',
  integer(-0x8000, 0x7fff),
  (from, at) => from.getInt16(at, true),
  (into, at, value) => into.setInt16(at, value, true),
);
/** An unsigned 32-bit integer in little-endian byte order. */
export const u32 = scalar<number>(
  4,
  'Uint32',
  integer(0, 0xffff_ffff),
  (from, at) => from.getUint32(at, true),
  (into, at, value) => into.setUint32(at, value, true),
);
/** A signed 32-bit integer in little-endian byte order. */
export const i32 = scalar<number>(
  4,
  'Int32',
  integer(-0x8000_0000, 0x7fff_ffff),
  (from, at) => from.getInt32(at, true),
  (into, at, value) => into.setInt32(at, value, true),
);
/** An unsigned 64-bit integer in little-endian byte order. Its value is a bigint. */
export const u64 = scalar<bigint>(
  8,
  'BigUint64',
  bigInteger(0n, 2n ** 64n - 1n),
  (from, at) => from.getBigUint64(at, true),
  (into, at, value) => into.setBigUint64(at, value, true),
);
/** A signed 64-bit integer in little-endian byte order. Its value is a bigint. */
export const i64 = scalar<bigint>(
  8,
  'BigInt64',
  bigInteger(-(2n ** 63n), 2n ** 63n - 1n),
  (from, at) => from.getBigInt64(at, true),
  (into, at, value) => into.setBigInt64(at, value, true),
);
/** A 32-bit floating-point number in little-endian byte order. */
export const f32 = scalar<number>(
  4,
  'Float32',
  float(Math.fround),
  (from, at) => from.getFloat32(at, true),
  (into, at, value) => into.setFloat32(at, value, true),
);
/** A 64-bit floating-point number in little-endian byte order. */
export const f64 = scalar<number>(
  8,
  'Float64',
  float(Number),
  (from, at) => from.getFloat64(at, true),
  (into, at, value) => into.setFloat64(at, value, true),
);

const HIGH = 2 ** 32;

/**
 * An unsigned 64-bit integer whose value is a number instead of a bigint, for ring sequence numbers and lengths.
 * Decoding fails for a value above `Number.MAX_SAFE_INTEGER`.
 */
export const safeU64 = scalar<number>(
  8,
  undefined,
  integer(0, Number.MAX_SAFE_INTEGER),
  (from, at) => {
    const n = from.getUint32(at + 4, true) * HIGH + from.getUint32(at, true);
    return n <= Number.MAX_SAFE_INTEGER ? n : new Fault('above 2^53 - 1');
  },
  (into, at, value) => {
    into.setUint32(at, value % HIGH, true);
    into.setUint32(at + 4, Math.floor(value / HIGH), true);
  },
);

/** Pads a scalar field to a size and alignment of 8 bytes, like corosync's `mar_uint32_t`. */
export function slot<T>(inner: Field<T>): Field<T> {
  if (inner.extent !== 'fixed' || inner.least > 8) throw invalidArgument('a slot holds at most 8 bytes');
  const made = fixed<T>(8, 8, {
    encode(value, into, offset) {
      into.setUint32(offset, 0);
      into.setUint32(offset + 4, 0);
      inner.encode(value, into, offset);
      return offset + 8;
    },
    read: (from, at) => inner.read(from, at, at + 8, Infinity),
    check: (value) => faultOf(inner, value),
  });
  const inline = inlineOf(inner);
  if (inline === undefined) return made;
  return inlined(made, {
    read: inline.read,
    write: (at, value) => `${zeros(at, 8)} ${inline.write(at, value)}`,
  });
}

/** More bytes of padding are not written by statements of their own. */
const MAX_INLINE_BYTES = 64;

/** Unused bytes. Encoding writes zeros, decoding skips them, and the decoded value omits them. */
export interface Padding extends Field<undefined> {
  readonly padding: true;
}

/** Creates `n` bytes of {@link Padding}. */
export function padding(n: number): Padding {
  const skipped = fixed<undefined>(1, n, {
    encode(_, into, offset) {
      bytesOf(into).fill(0, offset, offset + n);
      return offset + n;
    },
    read: () => undefined,
  });
  const made = { ...skipped, padding: true } as const;
  if (n <= MAX_INLINE_BYTES) inlined(made, { read: () => 'undefined', write: (at) => zeros(at, n) });
  return made;
}

/** The codec for an empty message body. */
export const empty: Padding = padding(0);
