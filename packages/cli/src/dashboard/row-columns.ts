import { printable } from '@coterie/cli-kit';
import type { TableRow } from '@coterie/sdk/define';
import { textOf } from '../engines/defined-engine.js';
import type { Listing } from '../engines/listings.js';

/** Rows with more fields than this, such as those that are used as maps, are easier to read whole. */
const MAX_FIELDS = 24;

type Fields = Readonly<Record<string, unknown>>;

/** Gives each field of a page of rows its own column. A page with other rows than plain objects stays as it is. */
export function withFieldColumns(listing: Listing): Listing {
  const items = listing.items as readonly TableRow[];
  const rows = items.map(({ row }) => row);
  if (!rows.every(isPlainObject)) return listing;
  const fields = [...new Set(rows.flatMap(Object.keys))];
  if (fields.length === 0 || fields.length > MAX_FIELDS) return listing;
  return {
    ...listing,
    columns: ['Key', ...fields.map(printable)],
    cells: rows.map((row, at) => [
      textOf(items[at]!.key, true),
      ...fields.map((field) => (Object.hasOwn(row, field) ? textOf(row[field], true) : '')),
    ]),
  };
}

function isPlainObject(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}
