/* Tells values apart as far as this decides whether SQLite compares them and calculates with them correctly. */
import { instantOf } from './instants.js';
import { isInteger, type SqlValue } from './sqlite.js';

/**
 * - `huge`: a bigint beyond 64 bits, which is stored as text
 * - `invalid`: NaN or an invalid Date, which is stored as text
 * - `digits`: a text that SQLite also writes for an integer
 * - `numeral`: any other text that SQLite can read as a number, such as `007` or `1.50`
 * - `time LAYOUT`: the text of a time. The layout has zeros for all digits except those of the zone.
 * - `words`: any other text
 * - `text` and `any`: a text, or any value, that is known only when the statement runs
 */
export type Form =
  | 'integer'
  | 'real'
  | 'boolean'
  | 'huge'
  | 'invalid'
  | 'date'
  | 'bytes'
  | 'json'
  | 'digits'
  | 'numeral'
  | `time ${string}`
  | 'words'
  | 'text'
  | 'any';

const NUMERAL = /^\s*[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?\s*$/i;
const DIGITS = /^(0|-?[1-9]\d{0,18})$/;
const NAMES: Partial<Record<Form, string>> = {
  integer: 'numbers',
  real: 'numbers',
  boolean: 'booleans',
  huge: 'bigints beyond 64 bits',
  invalid: 'NaN or invalid dates',
  date: 'dates',
  bytes: 'bytes',
  json: 'JSON text',
};

/** @param stored what SQLite holds for the value, which is not null */
export function formOf(value: unknown, stored: SqlValue): Form {
  if (typeof value === 'string') return formOfText(value);
  if (typeof value === 'boolean') return 'boolean';
  if (typeof stored === 'number') return isInteger(stored) ? 'integer' : 'real';
  if (typeof stored !== 'string') return typeof stored === 'bigint' ? 'integer' : 'bytes';
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'invalid' : 'date';
  return typeof value === 'bigint' ? 'huge' : typeof value === 'number' ? 'invalid' : 'json';
}

export function formOfText(text: string): Form {
  // Most texts begin with a letter, and this runs for each string of a table.
  if (text.charCodeAt(0) > 0x39) return 'words';
  if (NUMERAL.test(text))
    return DIGITS.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? 'digits' : 'numeral';
  if (instantOf(text) === undefined) return 'words';
  return `time ${text.replace(/(?<=[T ].*)[+-].*|\d/gi, (part) => (part.length > 1 ? part : '0'))}`;
}

/** Returns undefined unless the values are times. */
export function layoutOf(form: Form): string | undefined {
  if (form === 'date') return '0000-00-00T00:00:00.000Z';
  return form.startsWith('time ') ? form.slice('time '.length) : undefined;
}

export function isNumber(form: Form): boolean {
  return form === 'integer' || form === 'real' || form === 'boolean';
}

/** Names the values of a column in a message. */
export function nameOf(form: Form): string {
  return NAMES[form] ?? 'strings';
}
