import { isUint8Array } from 'node:util/types';
import { type Field, boundedBytes, bytes, message, slot, u32, type Infer } from '@coterie/sdk';

/** The longest name of a group in bytes (CPG_MAX_NAME_LENGTH). */
export const MAX_GROUP_NAME = 128;

const name = boundedBytes(slot(u32), MAX_GROUP_NAME);
/** The size in bytes of the length in front of a name. */
const HEAD = 8;

/** A cache of decoded names, indexed by {@link indexOf}. Most messages concern few groups. */
const recent: (string | undefined)[] = new Array<undefined>(16).fill(undefined);

/**
 * The field `mar_cpg_name_t`. A name is a sequence of bytes with a length. Here it is a string with one character for
 * each byte, which is a cheap key for maps.
 */
export const groupName: Field<string> = {
  ...name,
  size: () => name.least,
  encode(value, into, offset) {
    if (value.length > MAX_GROUP_NAME) return name.encode(Buffer.from(value, 'latin1'), into, offset);
    into.setUint32(offset, value.length, true);
    into.setUint32(offset + 4, 0);
    const start = offset + HEAD;
    let i = 0;
    while (i < value.length) into.setUint8(start + i, value.charCodeAt(i++));
    while (i % 8 !== 0) into.setUint8(start + i++, 0);
    for (; i < MAX_GROUP_NAME; i += 8) into.setFloat64(start + i, 0);
    return offset + name.least;
  },
  decode(from, offset, length) {
    const decoded = name.decode(from, offset, length);
    return decoded.ok ? { ok: true, value: latin1(decoded.value) } : decoded;
  },
  read(from, at, end, count) {
    const length = from.getUint32(at, true);
    if (length === 0) return '';
    const index = length <= MAX_GROUP_NAME ? indexOf(from, at + HEAD, length) : -1;
    const last = recent[index];
    if (last !== undefined && isAt(last, length, from, at + HEAD)) return last;
    const value = name.read(from, at, end, count);
    return isUint8Array(value) ? (recent[index] = latin1(value)) : value;
  },
};

function indexOf(from: DataView, at: number, length: number): number {
  return (length + from.getUint8(at) + from.getUint8(at + length - 1)) % recent.length;
}

function isAt(text: string, length: number, from: DataView, at: number): boolean {
  if (text.length !== length) return false;
  for (let i = 0; i < length; i++) if (text.charCodeAt(i) !== from.getUint8(at + i)) return false;
  return true;
}

/** A {@link groupName} of any length, for requests that answer a long name with another error than INVALID_PARAM. */
export const unboundedName = message({ length: slot(u32), value: bytes(MAX_GROUP_NAME) });

/** Encodes a name for {@link nameOf}. */
export function unbounded(name: string): Infer<typeof unboundedName> {
  const value = new Uint8Array(MAX_GROUP_NAME);
  value.set(Buffer.from(name, 'latin1'));
  return { length: name.length, value };
}

/** Decodes a name; undefined if it is too long. */
export function nameOf({ length, value }: Infer<typeof unboundedName>): string | undefined {
  return length <= MAX_GROUP_NAME ? latin1(value.subarray(0, length)) : undefined;
}

function latin1(value: Uint8Array): string {
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
}
