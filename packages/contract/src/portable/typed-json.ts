/*
 * JSON for all plain data: what JSON lacks becomes `{ "$": TYPE, "v": VALUE }`, and so does an object that has the key
 * `$`.
 */
import { printableJson } from './escape.js';
import { invalidArgument } from './invalid-argument.js';
import { notPlainData } from './not-plain-data.js';

const MAX_DEPTH = 100;
/** Parsing a longer bigint would take more than linear time. */
const MAX_BIGINT_DIGITS = 10_000;
/** Without a zone, a time would depend on the machine that reads it. */
const ISO_TIME = /^((?:[+-]\d\d)?\d{4}-\d\d-\d\d)([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d))?$/;
const SHORTEST_MONTH_DAYS = 28;
const NUMBER = /^(NaN|-?Infinity|-?\d+(\.\d+)?(e[+-]?\d+)?)$/;

/**
 * Serialises plain data as JSON. A value that JSON cannot represent, such as a bigint, a Date or a Map, is written as a
 * typed value of the form `{ "$": TYPE, "v": VALUE }`.
 * @param readable selects a notation for people and other tools. It writes dates in ISO 8601 instead of milliseconds,
 * writes numbers outside the range of safe integers as typed values, and escapes characters that could control a
 * terminal.
 * @throws TypeError if the value is not plain data
 */
export function toTypedJson(value: unknown, { readable = false } = {}): string {
  const json = JSON.stringify(encode(value, 0, readable, value));
  return readable ? printableJson(json) : json;
}

/**
 * Parses the output of {@link toTypedJson}, in either the default or the readable notation.
 * @throws SyntaxError if the text is not valid JSON, and TypeError if it contains a malformed typed value
 */
export function fromTypedJson(text: string): unknown {
  return decode(JSON.parse(text), 0, false);
}

/**
 * Like {@link fromTypedJson}, but takes JSON that is already parsed. Because a person may have written the input, this
 * function also rejects extra fields in a typed value, and the key `__proto__`.
 */
export function withTypes(json: unknown): unknown {
  return decode(json, 0, true);
}

function encode(value: unknown, depth: number, readable: boolean, whole: unknown): unknown {
  if (value === undefined) return { $: 'undefined' };
  if (typeof value === 'bigint') return { $: 'bigint', v: `${value}` };
  if (typeof value === 'number') {
    // Another tool's reader cannot tell whether a large integer has been rounded.
    const limit = readable ? Number.MAX_SAFE_INTEGER : Number.MAX_VALUE;
    if (Math.abs(value) <= limit && !Object.is(value, -0)) return value;
    return { $: 'number', v: value === 0 ? '-0' : `${value}` };
  }
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
  if (depth > MAX_DEPTH) throw invalidArgument(`a value is cyclic, or more than ${MAX_DEPTH} levels deep`);
  const part = (item: unknown): unknown => encode(item, depth + 1, readable, whole);
  if (Array.isArray(value)) return Array.from(value, part);
  if (value instanceof Date) return { $: 'Date', v: (readable && value.toJSON()) || `${value.getTime()}` };
  if (value instanceof Set) return { $: 'Set', v: Array.from(value, part) };
  if (value instanceof Map) return { $: 'Map', v: Array.from(value, (pair) => pair.map(part)) };
  // jsdom replaces the global Uint8Array, so that `instanceof` misses a Buffer.
  if (ArrayBuffer.isView(value) && Reflect.get(value, Symbol.toStringTag) === 'Uint8Array')
    return {
      $: value.constructor.name === 'Uint8Array' ? 'Uint8Array' : 'Buffer',
      v: base64Of(value as Uint8Array),
    };
  if (typeof value !== 'object' || !isPlainObject(value)) throw invalidArgument(notPlainData(value, whole));
  const fields = mapFields(value, part, false);
  return Object.hasOwn(value, '$') ? { $: 'object', v: fields } : fields;
}

/** Also accepts the objects of another realm, such as that of a test under Jest. */
function isPlainObject(value: object): boolean {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return true;
  return Reflect.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf');
}

function decode(value: unknown, depth: number, isStrict: boolean): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_DEPTH + 1) throw invalidArgument(`a value is more than ${MAX_DEPTH} levels deep`);
  const part = (item: unknown): unknown => decode(item, depth + 1, isStrict);
  if (Array.isArray(value)) return value.map(part);
  if (!Object.hasOwn(value, '$')) return mapFields(value, part, isStrict);
  const { $: type, v, ...others } = value as { $: unknown; v: unknown };
  if (isStrict && Object.keys(others).length > 0) throw malformed(value, type);
  if (type === 'undefined') return undefined;
  if (Array.isArray(v)) {
    if (type === 'Set') return new Set(v.map(part));
    if (type === 'Map' && v.every((pair) => Array.isArray(pair) && pair.length === 2))
      return new Map((v as [unknown, unknown][]).map(([key, item]) => [part(key), part(item)]));
  } else if (typeof v === 'string') {
    const leaf = leafOf(type, v);
    if (leaf !== undefined) return leaf;
  } else if (type === 'object' && typeof v === 'object' && v !== null) return mapFields(v, part, isStrict);
  throw malformed(value, type);
}

function malformed(value: object, type: unknown): TypeError {
  const hint =
    type === 'Date'
      ? 'write a time with its zone, as "2030-01-31T12:00Z"'
      : 'write an object with a field "$" as {"$":"object","v":{…}}';
  return invalidArgument(`${JSON.stringify(value).slice(0, 80)} is no typed value: ${hint}`);
}

function leafOf(type: unknown, text: string): unknown {
  if (type === 'number' && NUMBER.test(text)) return Number(text);
  if (type === 'bigint' && text.length <= MAX_BIGINT_DIGITS && /^-?\d+$/.test(text)) return BigInt(text);
  if (type === 'Date') return dateOf(text);
  return type === 'Buffer' || type === 'Uint8Array' ? bytesOf(type, text) : undefined;
}

function dateOf(text: string): Date | undefined {
  if (/^(NaN|-?\d{1,16})$/.test(text)) return new Date(Number(text));
  const [, day] = ISO_TIME.exec(text) ?? [];
  const date = new Date(text);
  if (day === undefined || Number.isNaN(date.getTime())) return undefined;
  // JavaScript takes 30 February for a day in March.
  const dayOfMonth = Number(day.slice(-2));
  return dayOfMonth <= SHORTEST_MONTH_DAYS || new Date(day).getUTCDate() === dayOfMonth ? date : undefined;
}

function base64Of(bytes: Uint8Array): string {
  return typeof Buffer === 'function'
    ? Buffer.from(bytes).toString('base64')
    : btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** A browser has no Buffer, and gets a Uint8Array for it. */
function bytesOf(type: 'Buffer' | 'Uint8Array', base64: string): Uint8Array | undefined {
  let binary: string;
  try {
    // `atob` refuses what is not base64, which a Buffer would skip. Wrong padding loses nothing.
    binary = atob(base64.replace(/==?$/, ''));
  } catch {
    return undefined;
  }
  if (typeof Buffer !== 'function') return Uint8Array.from(binary, (character) => character.charCodeAt(0));
  const bytes = Buffer.from(binary, 'latin1');
  return type === 'Buffer' ? bytes : new Uint8Array(bytes);
}

function mapFields(object: object, map: (field: unknown) => unknown, isStrict: boolean): object {
  // In the copy, a key `__proto__` is an own property too, so the assignment changes no prototype.
  const fields: Record<string, unknown> = { ...object };
  for (const key of Object.keys(fields)) {
    if (isStrict && key === '__proto__') throw invalidArgument('the key __proto__ is not plain data');
    fields[key] = map(fields[key]);
  }
  return fields;
}
