import { isUint8Array } from 'node:util/types';

/* Values as programs in other languages write and read them. */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A pattern that begins with one class of characters skips other text fastest. */
const MAYBE_INEXACT = /\d(?:\d{15}|[eE]\+?\d{3})/;
const MAYBE_ROUNDED = /\d(?:[\d.]{15}|[eE][+-]?\d{3})/;
/** `toPrecision` goes no further. */
const MAX_DIGITS = 100;
/** SQLite prints a double with 20 digits, of which the last two may be wrong. */
const TRUSTED_DIGITS = 18n;
const COMPARED_DIGITS = 30;
/** A deeper value may be cyclic. */
const MAX_SEARCHED_DEPTH = 20;

/**
 * Parses JSON as `JSON.parse` does, but rejects numbers that a JavaScript number cannot represent.
 * @param exact if true, a decimal number with more digits than a double can hold is rejected too
 * @throws SyntaxError if the text is not valid JSON
 * @throws RangeError if an integer is outside the safe range, or if a number overflows
 */
export function parsePlainJson(text: string, { exact = false } = {}): unknown {
  const value: unknown = JSON.parse(text);
  if ((exact ? MAYBE_ROUNDED : MAYBE_INEXACT).test(text))
    for (const [token] of text.matchAll(TOKEN))
      if (token[0] !== '"' && !(isInRange(token) && (!exact || isExact(token))))
        throw new RangeError(`the number ${token.slice(0, 40)} would be rounded: send it as a string`);
  return value;
}

function isInRange(token: string): boolean {
  return /^-?\d+$/.test(token) ? Number.isSafeInteger(Number(token)) : Number.isFinite(Number(token));
}

/**
 * Whether the double has all digits of the token. Other tools print doubles with 17 digits, such as
 * 0.10000000000000001.
 */
function isExact(token: string): boolean {
  const number = Number(token);
  const digits = significantDigits(token);
  if (/^-?\d+\.0+$/.test(token)) return Number.isSafeInteger(number);
  if (digits === significantDigits(String(number))) return true;
  if (digits.length > MAX_DIGITS) return false;
  return digits === significantDigits(number.toPrecision(digits.length)) || isNearFraction(token, number);
}

/** Whether the token is a fraction that differs from its double by less than one part in 10^18. */
function isNearFraction(token: string, number: number): boolean {
  const [given, exponent] = decimalOf(token);
  if (exponent >= 0 || number === 0) return false;
  const [stored, storedExponent] = decimalOf(number.toPrecision(COMPARED_DIGITS));
  const lowest = Math.min(exponent, storedExponent);
  const a = given * 10n ** BigInt(exponent - lowest);
  const b = stored * 10n ** BigInt(storedExponent - lowest);
  return (a > b ? a - b : b - a) * 10n ** TRUSTED_DIGITS < b;
}

/** Returns the significant digits of a number, and the power of ten by which they are multiplied. */
function decimalOf(number: string): readonly [digits: bigint, exponent: number] {
  const [mantissa = '', exponent = '0'] = number.split(/[eE]/);
  const [whole = '', fraction = ''] = mantissa.split('.');
  const digits = significantDigits(mantissa);
  const all = whole + fraction;
  const trailingZeros = all.length - all.lastIndexOf(digits) - digits.length;
  return [BigInt(digits), Number(exponent) - fraction.length + trailingZeros];
}

function significantDigits(number: string): string {
  const digits = number.split(/[eE]/)[0]!.replaceAll(/\D/g, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return digits.slice(0, end).replace(/^0+/, '');
}

/**
 * Serialises a value as `JSON.stringify` does, but supports more types. A Map becomes an array of pairs, a Set becomes
 * an array, a bigint becomes a string, and bytes become a base64 string. A top-level `undefined` becomes `null`.
 */
export function toPlainJson(value: unknown): string {
  // A replacer makes `JSON.stringify` several times slower.
  return JSON.stringify(value ?? null, mayNeedReplacer(value, 0) ? replace : undefined);
}

function mayNeedReplacer(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === Date.prototype) return false;
  if (depth > MAX_SEARCHED_DEPTH || 'toJSON' in value) return true;
  if (prototype === Array.prototype)
    return (value as unknown[]).some((item) => mayNeedReplacer(item, depth + 1));
  if (prototype !== Object.prototype) return true;
  for (const name in value)
    if (mayNeedReplacer((value as Record<string, unknown>)[name], depth + 1)) return true;
  return false;
}

function replace(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // A Buffer has been through its toJSON already.
  const original = this[key];
  if (isUint8Array(original)) return Buffer.from(original).toString('base64');
  if (value instanceof Map || value instanceof Set) return [...(value as Iterable<unknown>)];
  return typeof value === 'bigint' ? `${value}` : value;
}
