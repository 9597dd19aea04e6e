/* JSON for all plain data, in the notation of the typed HTTP client: what JSON lacks is `{ "$": TYPE, "v": VALUE }`. */

const MAX_DEPTH = 101;
/** Parsing a longer bigint would take more than linear time. */
const MAX_BIGINT_DIGITS = 10_000;
/** Without a zone, a time would depend on the machine that reads it. */
const ISO_TIME = /^([+-]\d\d)?\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d))?$/;
const NUMBER = /^(NaN|-?Infinity|-?\d+(\.\d+)?(e[+-]?\d+)?)$/;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
/** JSON leaves these as they are, and a terminal or an editor would act on them. */
const CONTROLS = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** One line, which cannot control a terminal. */
export function toTypedJson(value: unknown): string {
  return JSON.stringify(encode(value)).replace(
    CONTROLS,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** @param value parsed JSON, which it changes @throws TypeError for a malformed typed value */
export function withTypes(value: unknown, depth = 0): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_DEPTH) throw new TypeError(`a value is more than ${MAX_DEPTH - 1} levels deep`);
  const part = (item: unknown): unknown => withTypes(item, depth + 1);
  if (Array.isArray(value)) return value.map(part);
  if (!Object.hasOwn(value, '$')) return mapFields(value, part);
  const { $: type, v, ...others } = value as { $: unknown; v: unknown };
  if (Object.keys(others).length === 0) {
    if (type === 'undefined') return undefined;
    if (type === 'Set' && Array.isArray(v)) return new Set(v.map(part));
    if (type === 'Map' && Array.isArray(v) && v.every((pair) => Array.isArray(pair) && pair.length === 2))
      return new Map((v as [unknown, unknown][]).map(([key, item]) => [part(key), part(item)]));
    if (type === 'object' && typeof v === 'object' && v !== null && !Array.isArray(v))
      return mapFields(v, part);
    const leaf = typeof v === 'string' ? leafOf(type, v) : undefined;
    if (leaf !== undefined) return leaf;
  }
  const hint =
    type === 'Date'
      ? 'write a time with its zone, as "2030-01-31T12:00Z"'
      : 'write an object with a field "$" as {"$":"object","v":{…}}';
  throw new TypeError(`${JSON.stringify(value).slice(0, 80)} is no typed value: ${hint}`);
}

function leafOf(type: unknown, text: string): unknown {
  if (type === 'number' && NUMBER.test(text)) return Number(text);
  if (type === 'bigint' && text.length <= MAX_BIGINT_DIGITS && /^-?\d+$/.test(text)) return BigInt(text);
  if (type === 'Date') return dateOf(text);
  if ((type !== 'Buffer' && type !== 'Uint8Array') || !BASE64.test(text)) return undefined;
  return type === 'Buffer' ? Buffer.from(text, 'base64') : new Uint8Array(Buffer.from(text, 'base64'));
}

function dateOf(text: string): Date | undefined {
  if (/^(NaN|-?\d{1,16})$/.test(text)) return new Date(Number(text));
  if (!ISO_TIME.test(text) || Number.isNaN(Date.parse(text))) return undefined;
  // JavaScript takes 30 February for a day in March.
  const [day] = text.split(/[T ]/) as [string];
  return new Date(day).toISOString().startsWith(day) ? new Date(text) : undefined;
}

function encode(value: unknown): unknown {
  if (value === undefined) return { $: 'undefined' };
  if (typeof value === 'bigint') return { $: 'bigint', v: `${value}` };
  if (typeof value === 'number') {
    // A reader cannot tell whether a large integer has been rounded.
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0)) return value;
    return { $: 'number', v: value === 0 ? '-0' : `${value}` };
  }
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return Array.from(value, encode);
  if (value instanceof Date) return { $: 'Date', v: value.toJSON() ?? 'NaN' };
  if (value instanceof Set) return { $: 'Set', v: Array.from(value, encode) };
  if (value instanceof Map) return { $: 'Map', v: Array.from(value, (pair) => pair.map(encode)) };
  if (value instanceof Uint8Array)
    return { $: Buffer.isBuffer(value) ? 'Buffer' : 'Uint8Array', v: Buffer.from(value).toString('base64') };
  const fields = mapFields({ ...value }, encode);
  return Object.hasOwn(value, '$') ? { $: 'object', v: fields } : fields;
}

function mapFields(object: object, map: (field: unknown) => unknown): object {
  const fields = object as Record<string, unknown>;
  for (const key of Object.keys(fields)) {
    if (key === '__proto__') throw new TypeError('the key __proto__ is not plain data');
    fields[key] = map(fields[key]);
  }
  return fields;
}
