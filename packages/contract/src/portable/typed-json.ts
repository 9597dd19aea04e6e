/* JSON for all plain data: what JSON lacks becomes `{ "$": TYPE, "v": VALUE }`, and so does an object that has the key `$`. */

const MAX_DEPTH = 100;
/** Parsing a longer bigint would take more than linear time. */
const MAX_BIGINT_DIGITS = 10_000;

/** @throws TypeError unless it is plain data */
export function toTypedJson(value: unknown): string {
  return JSON.stringify(encode(value, 0));
}

/** @throws Error unless {@link toTypedJson} has written the text */
export function fromTypedJson(text: string): unknown {
  return decode(JSON.parse(text), 0);
}

function encode(value: unknown, depth: number): unknown {
  if (value === undefined) return { $: 'undefined' };
  if (typeof value === 'bigint') return { $: 'bigint', v: `${value}` };
  if (typeof value === 'number')
    return Number.isFinite(value) && !Object.is(value, -0)
      ? value
      : { $: 'number', v: value === 0 ? '-0' : `${value}` };
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
  if (depth > MAX_DEPTH) throw new TypeError(`a value is cyclic, or more than ${MAX_DEPTH} levels deep`);
  const part = (item: unknown): unknown => encode(item, depth + 1);
  if (Array.isArray(value)) return Array.from(value, part);
  if (value instanceof Date) return { $: 'Date', v: `${value.getTime()}` };
  if (value instanceof Set) return { $: 'Set', v: Array.from(value, part) };
  if (value instanceof Map) return { $: 'Map', v: Array.from(value, (pair) => pair.map(part)) };
  if (value instanceof Uint8Array) {
    const v = btoa(Array.from(value, (byte) => String.fromCharCode(byte)).join(''));
    return { $: value.constructor === Uint8Array ? 'Uint8Array' : 'Buffer', v };
  }
  if (typeof value !== 'object' || ![Object.prototype, null].includes(Object.getPrototypeOf(value) as null))
    throw new TypeError(`an instance of ${(value as object).constructor.name} is not plain data`);
  const fields = mapFields(value, part);
  return Object.hasOwn(value, '$') ? { $: 'object', v: fields } : fields;
}

function decode(value: unknown, depth: number): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_DEPTH + 1) throw new TypeError(`a value is more than ${MAX_DEPTH} levels deep`);
  const part = (item: unknown): unknown => decode(item, depth + 1);
  if (Array.isArray(value)) return value.map(part);
  if (!Object.hasOwn(value, '$')) return mapFields(value, part);
  const { $: type, v } = value as { $: unknown; v: unknown };
  if (type === 'undefined') return undefined;
  if (Array.isArray(v)) {
    if (type === 'Set') return new Set(v.map(part));
    if (type === 'Map' && v.every((pair) => Array.isArray(pair) && pair.length === 2))
      return new Map((v as [unknown, unknown][]).map(([key, item]) => [part(key), part(item)]));
  } else if (typeof v === 'string') {
    if (type === 'number' && /^(NaN|-?Infinity|-0)$/.test(v)) return Number(v);
    if (type === 'bigint' && v.length <= MAX_BIGINT_DIGITS && /^-?\d+$/.test(v)) return BigInt(v);
    if (type === 'Date' && /^(NaN|-?\d{1,16})$/.test(v)) return new Date(Number(v));
    // `atob` refuses what is not base64, which a Buffer would skip.
    if (type === 'Buffer' && typeof Buffer === 'function') return Buffer.from(atob(v), 'latin1');
    if (type === 'Buffer' || type === 'Uint8Array')
      return Uint8Array.from(atob(v), (character) => character.charCodeAt(0));
  } else if (type === 'object' && typeof v === 'object' && v !== null) return mapFields(v, part);
  throw new TypeError('a typed value is malformed');
}

function mapFields(value: object, map: (field: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, map(field)]));
}
