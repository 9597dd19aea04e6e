import { types } from 'node:util';

/** A test of a row's field. A name such as `address.city` is a path, unless the row has a field of that name. */
export type Condition = readonly [
  field: string,
  operator: '=' | '!=' | '<' | '<=' | '>' | '>=',
  value: unknown,
];

/** Conditions that must all hold, or the values that fields must equal. */
export type Where = readonly Condition[] | Readonly<Record<string, unknown>>;

/** Returns undefined for a value without an order. */
export function orderedTypeOf(value: unknown): string | undefined {
  if (types.isDate(value)) return 'Date';
  const type = typeof value === 'bigint' ? 'number' : typeof value;
  return ['string', 'number', 'boolean'].includes(type) ? type : undefined;
}
