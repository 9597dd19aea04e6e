import { types } from 'node:util';
import { isInteger, type SqlValue } from './sqlite.js';

/** The value of a column for a key part or a field. What SQLite has no type for becomes text. */
export function sqlValueOf(value: unknown): SqlValue {
  switch (typeof value) {
    case 'string':
      return value;
    case 'number':
      // SQLite would store NaN as NULL.
      return Number.isNaN(value) ? 'NaN' : value;
    case 'boolean':
      return Number(value);
    case 'bigint':
      return BigInt.asIntN(64, value) === value ? value : `${value}`;
  }
  if (value === null || value === undefined) return null;
  if (types.isDate(value)) return value.toJSON() ?? 'Invalid Date';
  return types.isUint8Array(value) ? value : jsonOf(value);
}

/** JSON from which SQLite's `->>` extracts what {@link sqlValueOf} returns, except that bytes are hexadecimal text. */
export function jsonOf(value: unknown): string {
  if (typeof value === 'boolean') return `${value}`;
  if (types.isUint8Array(value)) return `"${Buffer.from(value).toString('hex')}"`;
  if (typeof value !== 'object' || value === null || types.isDate(value)) return leafJson(sqlValueOf(value));
  if (Array.isArray(value) || types.isSet(value) || types.isMap(value))
    return `[${Array.from(value as Iterable<unknown>, jsonOf).join()}]`;
  let fields = '';
  for (const [name, field] of Object.entries(value))
    if (field !== undefined) fields += `,${JSON.stringify(name)}:${jsonOf(field)}`;
  return `{${fields.slice(1)}}`;
}

function leafJson(value: SqlValue): string {
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value !== 'number' || isInteger(value)) return JSON.stringify(value);
  if (!Number.isFinite(value)) return value > 0 ? '9e999' : '-9e999';
  // Without an exponent, SQLite would take the rounded digits of a large number for an exact integer.
  return value === 0 ? '-0.0' : Number.isInteger(value) ? value.toExponential() : `${value}`;
}
