import { createHash } from 'node:crypto';
import { isUint8Array } from 'node:util/types';
import { attempt } from '@coterie/contract';
import { readValue, writeValue } from '../../wire/values.js';

export const DIGEST_CHARS = 22;

/** What an idempotency key keeps of its call. */
export function digestOf(call: string): string {
  return createHash('sha256').update(call).digest('base64').slice(0, DIGEST_CHARS);
}

/** The digest of the call with the keys of its objects sorted. Returns undefined if they are sorted already. */
export function sortedDigestOf(call: string): string | undefined {
  const text = call.includes('{') ? attempt(() => writeValue(sorted(readValue(call)))) : undefined;
  return text === undefined || text === call ? undefined : digestOf(text);
}

/** The order of a Map or a Set is part of its value. */
function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sorted);
  if (value instanceof Map) return new Map(sorted([...value]) as [unknown, unknown][]);
  if (value instanceof Set) return new Set(sorted([...value]) as unknown[]);
  if (value instanceof Date || isUint8Array(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sorted(Reflect.get(value, key))]));
}
