/* What `expires` declares, and which values its field may hold. */
import { inspect, types } from 'node:util';
import { valueAt } from './index-values.js';
import type { DeclaredIndex } from './index-schema.js';
import type { ArgumentSchema } from './spec.js';
import { valueTypeOf } from './value-types.js';

/** September 2001. Seconds since 1970 and durations are smaller, and would make a row expire at once. */
export const EARLIEST_EXPIRY = 1e12;
/** The year 33658. Microseconds and nanoseconds since 1970 are larger, and would keep a row for good. */
const LATEST_EXPIRY = 1e15;

export interface ExpiryOptions {
  readonly field: string;
  /** The internal command that is scheduled for each deleted row. */
  readonly command?: string | undefined;
}

export interface DeclaredExpiry extends ExpiryOptions {
  /** The index on the field. */
  readonly index: DeclaredIndex;
  /** Equal in all code that deletes the same rows in the same way. It covers the migrations that supply the field. */
  readonly signature: string;
}

/** Names the types of the field if the schema is known to admit no time in it. */
export function otherTypesOf(schema: ArgumentSchema, { field }: ExpiryOptions): string | undefined {
  const { vendor } = (Reflect.get(Object(schema), '~standard') ?? {}) as { vendor?: string };
  // The JSON Schema of another library may describe a Date as the string that it becomes in JSON.
  if (vendor !== undefined && !/^(zod|valibot|arktype)$/.test(vendor)) return undefined;
  let type: ReturnType<typeof valueTypeOf> | undefined = valueTypeOf(schema);
  for (const name of type.fields?.has(field) === true ? [field] : field.split('.'))
    type = type?.fields?.get(name);
  const names = type?.types;
  return names?.some((name) => /^(number|date|object)$/i.test(name)) === false
    ? names.join(' or ')
    : undefined;
}

/**
 * Returns the time at which a row expires, or Infinity if it stays.
 * @throws TypeError if the field holds something other than a plausible time
 */
export function expiryOf({ field }: ExpiryOptions, row: unknown): number {
  const value = valueAt(row, field) ?? Infinity;
  const time = types.isDate(value) ? value.getTime() : value;
  if (typeof time === 'number' && time >= EARLIEST_EXPIRY && (time < LATEST_EXPIRY || time === Infinity))
    return time;
  // The value is left out, so that a report can list the rows with this fault together.
  const [fault, remedy] =
    typeof time !== 'number' || Number.isNaN(time)
      ? [
          `is ${typeof time === 'number' ? inspect(value) : `of the type ${typeof time}`}`,
          'as in now + 60_000',
        ]
      : time < EARLIEST_EXPIRY
        ? ['is before the year 2001', 'and not seconds or a duration']
        : ['is after the year 30000', 'and a row without a value stays for good'];
  throw new TypeError(
    `/${field.replaceAll('.', '/')} ${fault}: the time of expiry is a Date or milliseconds since 1970, ${remedy}`,
  );
}
