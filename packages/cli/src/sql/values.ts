import { INVALID_DATE } from './instants.js';
import { isInteger, type SqlValue } from './sqlite.js';

/** The value of a column for a key part or a field. What SQLite has no type for becomes text. */
export function sqlValueOf(value: unknown): SqlValue {
  if (typeof value === 'string') return value;
  // SQLite would store NaN as NULL.
  if (typeof value === 'number') return Number.isNaN(value) ? 'NaN' : value;
  if (typeof value === 'boolean') return Number(value);
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) === value ? value : `${value}`;
  if (value === null || value === undefined) return null;
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? INVALID_DATE : value.toISOString();
  return value instanceof Uint8Array ? value : jsonOf(value);
}

/** JSON from which SQLite's `->>` extracts what {@link sqlValueOf} returns, except that bytes are hexadecimal text. */
export function jsonOf(value: unknown): string {
  if (isPlainJson(value)) return JSON.stringify(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('hex')}"`;
  if (typeof value !== 'object' || value === null || value instanceof Date)
    return leafJson(sqlValueOf(value));
  if (Array.isArray(value) || value instanceof Set || value instanceof Map)
    return `[${Array.from(value as Iterable<unknown>, jsonOf).join()}]`;
  let fields = '';
  for (const [name, field] of Object.entries(value))
    if (field !== undefined) fields += `,${JSON.stringify(name)}:${jsonOf(field)}`;
  return `{${fields.slice(1)}}`;
}

/** Most nested values are, and `JSON.stringify` is much faster. */
function isPlainJson(value: unknown): boolean {
  if (typeof value === 'number')
    return isInteger(value) || (Number.isFinite(value) && !Number.isInteger(value));
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (Array.isArray(value)) return value.every(isPlainJson);
  return (
    value === null ||
    (Object.getPrototypeOf(value) === Object.prototype && Object.values(value).every(isPlainJson))
  );
}

function leafJson(value: SqlValue): string {
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value !== 'number' || isInteger(value)) return JSON.stringify(value);
  if (!Number.isFinite(value)) return value > 0 ? '9e999' : '-9e999';
  // Without an exponent, SQLite would take the rounded digits of a large number for an exact integer.
  return value === 0 ? '-0.0' : Number.isInteger(value) ? value.toExponential() : `${value}`;
}
