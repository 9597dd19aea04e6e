/*
 * An order-preserving encoding of keys. Each part is a tag, its text and a terminator, so a tuple is the prefix of its
 * extensions. The result has no tab, newline or surrogate, and stays below U+FFFF.
 */

import { types } from 'node:util';
import { inProgramRealm } from '../wire/prototype.js';

const END = '\x01';
export const TUPLE = '[';
const MAX_STRING_LENGTH = 1024;
const MAX_PARTS = 8;
const UNSAFE = /[\0-\x0b\ud7ff-\uffff]/g;
const HAS_ESCAPE = /[\x0b\ud7ff]/;
const ESCAPED = /[\x0b\ud7ff](....)/g;

const float = new DataView(new ArrayBuffer(8));
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** @throws TypeError or RangeError for what cannot be a key */
export function encodePart(part: unknown): string {
  if (typeof part === 'string') {
    if (part.length > MAX_STRING_LENGTH)
      throw new RangeError(`a key has more than ${MAX_STRING_LENGTH} characters`);
    return `s${part.search(UNSAFE) < 0 ? part : part.replace(UNSAFE, escape)}${END}`;
  }
  if (typeof part === 'number') return `n${encodeNumber(part)}${END}`;
  if (typeof part === 'boolean') return `b${Number(part)}${END}`;
  if (types.isDate(part)) return `d${encodeNumber(part.getTime())}${END}`;
  throw new TypeError(
    `a key is a string, number, boolean or Date, not ${part === null ? 'null' : typeof part}`,
  );
}

/** Encodes a part, or a tuple of parts. @throws like {@link encodePart} */
export function encodeKey(key: unknown): string {
  if (!Array.isArray(key)) return encodePart(key);
  if (key.length > MAX_PARTS) throw new RangeError(`a key has more than ${MAX_PARTS} parts`);
  return TUPLE + Array.from(key, encodePart).join('');
}

export function decodeKey(text: string): unknown {
  return text[0] === TUPLE ? decodeParts(text.slice(1)) : decodePart(text.slice(0, -1));
}

export function decodeParts(text: string): unknown[] {
  return text.split(END).slice(0, -1).map(decodePart);
}

/** Returns the position after `count` parts that begin at `from`. */
export function skipParts(text: string, from: number, count: number): number {
  for (; count > 0; count--) from = text.indexOf(END, from) + 1;
  return from;
}

function decodePart(part: string): unknown {
  const text = part.slice(1);
  if (part[0] === 's')
    return !HAS_ESCAPE.test(text)
      ? text
      : text.replace(ESCAPED, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  if (part[0] === 'b') return text === '1';
  return part[0] === 'd' ? inProgramRealm(new Date(decodeNumber(text))) : decodeNumber(text);
}

function escape(character: string): string {
  const code = character.charCodeAt(0);
  return `${code <= 0x0b ? '\x0b' : '\ud7ff'}${HEX[code >> 8]}${HEX[code & 0xff]}`;
}

/** IEEE 754 with the sign flipped, and all bits if it is negative, without trailing zero bytes. */
function encodeNumber(value: number): string {
  if (Number.isNaN(value)) throw new TypeError('a key cannot be NaN or an invalid Date');
  float.setFloat64(0, value + 0);
  flip(value < 0);
  let length = 8;
  while (length > 1 && float.getUint8(length - 1) === 0) length--;
  let text = '';
  for (let at = 0; at < length; at++) text += HEX[float.getUint8(at)]!;
  return text;
}

function decodeNumber(text: string): number {
  const hex = text.padEnd(16, '0');
  float.setUint32(0, parseInt(hex.slice(0, 8), 16));
  float.setUint32(4, parseInt(hex.slice(8), 16));
  flip(float.getUint8(0) < 0x80);
  return float.getFloat64(0);
}

function flip(negative: boolean): void {
  float.setInt32(0, float.getInt32(0) ^ (negative ? -1 : 1 << 31));
  if (negative) float.setInt32(4, ~float.getInt32(4));
}
