/*
 * The field of an `expires` may hold both Dates and numbers, and both mean a time. But an index keeps the two apart,
 * with all Dates first. So a lookup fails if that would change its result.
 */
import { skipParts } from '../storage/keys.js';
import { prefixEnd } from '../storage/keyspace.js';
import type { Interval, Order } from './key-range.js';

/**
 * @param fields the fields of the index
 * @param isOrdered whether the order of the rows is part of the result
 * @throws TypeError if the interval would miss a row, or list a later time before an earlier one
 */
export function refuseMixedTimes(
  { space, table: { schema, writes } }: Order,
  fields: readonly string[],
  { from, to, types }: Interval,
  isOrdered: boolean,
): void {
  const at = schema.expiry === undefined ? -1 : fields.indexOf(schema.expiry.field);
  if (at < 0 || from >= to) return;
  const isBeforeTime = (lead: string): boolean => skipParts(lead, space.length, at) === lead.length;
  const bounds = types.filter(({ lead, tag }) => isBeforeTime(lead) && (tag === 'd' || tag === 'n'));
  // Apart from its tag, a Date is encoded like its number.
  const missesRow = bounds.some(({ lead, tag }) => {
    const other = lead + (tag === 'd' ? 'n' : 'd');
    const converted = (end: string, open: string): string =>
      end.startsWith(lead + tag) ? other + end.slice(other.length) : open;
    const [start, end] = [converted(from, other), converted(to, prefixEnd(other))];
    return start < end && writes.seek(start, end) !== undefined;
  });
  const isOutOfOrder = (): boolean => {
    const number = writes.seek(`${from}n`, `${from}o`)?.[0];
    const date = number && writes.seek(`${from}d`, `${from}e`, true)?.[0];
    return date !== undefined && date.slice(from.length + 1) > number!.slice(from.length + 1);
  };
  if (missesRow || (isOrdered && bounds.length === 0 && isBeforeTime(from) && isOutOfOrder()))
    throw new TypeError(
      `the field ${fields[at]} of ${schema.name} has both Dates and numbers, which its index cannot compare: store all these times in the same type`,
    );
}
