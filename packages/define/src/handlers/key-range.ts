import { InvalidCallError } from '../wire/limit-error.js';
import { prefixEnd, successor, type Pair } from '../storage/keyspace.js';
import type { OpenTable } from './open-table.js';
import type { KeyRange, PageRange } from '../definition/table.js';

// The bundle would load an import at its first use, in a handler, whose time limit could leave it half loaded.
const { createHash } = process.getBuiltinModule('node:crypto');

const BOUNDS = ['gt', 'gte', 'lt', 'lte', 'prefix'];
const RANGE = [...BOUNDS, 'reverse', 'limit'];
const OPTIONS = { bounds: BOUNDS, range: RANGE, page: [...RANGE, 'after'] };
const DEFAULT_PAGE_ROWS = 50;
const CHECKSUM_BYTES = 4;

/** The ordered keys of a table or of an index. */
export interface Order {
  /** The prefix of all keys in this order. */
  readonly space: string;
  /** Equal for the orders between which a cursor can move, in any version of the code. */
  readonly name: string;
  encode(bound: unknown): string;
  readonly table: OpenTable;
}

/** The keys from `from` up to but not including `to`. */
export interface Interval {
  readonly from: string;
  readonly to: string;
  readonly reverse: boolean;
}

/**
 * Validates the options of a range. Null counts as undefined, which JSON lacks.
 * @throws TypeError for an unknown option
 */
export function optionsOf<R extends object>(
  range: R | null | undefined,
  kind: keyof typeof OPTIONS,
): Partial<R> {
  if (range === undefined || range === null) return {};
  const known = OPTIONS[kind];
  if (typeof range !== 'object' || Object.keys(range).some((key) => !known.includes(key)))
    throw new TypeError(`a range is an object with ${known.join(', ')}`);
  return range;
}

export function intervalOf(order: Order, { gt, gte, lt, lte, prefix, reverse }: KeyRange<unknown>): Interval {
  const { space } = order;
  let from = space;
  if (isGiven(prefix)) from += order.encode(prefix).slice(0, typeof prefix === 'string' ? -1 : undefined);
  let to = prefixEnd(from);
  if (isGiven(gte)) from = max(from, space + order.encode(gte));
  if (isGiven(gt)) {
    const bound = space + order.encode(gt);
    // Longer tuples follow the key of a row, while the first parts of a tuple stand for all that have them.
    const isKey = Array.isArray(gt) && order.table.writes.get(bound) !== undefined;
    from = max(from, isKey ? successor(bound) : prefixEnd(bound));
  }
  if (isGiven(lt)) to = min(to, space + order.encode(lt));
  if (isGiven(lte)) to = min(to, prefixEnd(space + order.encode(lte)));
  return { from, to, reverse: Boolean(reverse) };
}

/** Yields the pairs of an interval, with `order.space` removed from the keys. A command may write during the scan. */
export function* scan(
  order: Order,
  { from, to, reverse }: Interval,
  limit = Infinity,
): Generator<Pair, void> {
  const cursor = order.table.cursor(from, to, reverse);
  for (let count = 0; count < limit; count++) {
    const pair = cursor.next();
    if (pair === undefined) return;
    yield [pair[0].slice(order.space.length), pair[1]];
  }
}

export function countIn({ table }: Order, { from, to }: Interval): number {
  let count = 0;
  for (const cursor = table.cursor(from, to, false); cursor.next() !== undefined;) count++;
  return count;
}

/** A cursor is the last key of its page, so no write can make it invalid. @throws InvalidCallError */
export function pageOf(order: Order, range: PageRange<unknown>): { pairs: Pair[]; next: string | null } {
  const limit = range.limit ?? DEFAULT_PAGE_ROWS;
  if (!Number.isInteger(limit) || limit < 1)
    throw new InvalidCallError('the limit of a page is a whole number from 1');
  let { from, to } = intervalOf(order, range);
  const reverse = Boolean(range.reverse);
  const listing = `${order.name} ${reverse}`;
  if (isGiven(range.after) && range.after !== '') {
    const last = order.space + positionOf(range.after, listing);
    if (reverse) to = min(to, last);
    else from = max(from, successor(last));
  }
  const pairs = [...scan(order, { from, to, reverse }, limit + 1)];
  if (pairs.length <= limit) return { pairs, next: null };
  pairs.pop();
  return { pairs, next: cursorOf(pairs.at(-1)![0], listing) };
}

function cursorOf(position: string, listing: string): string {
  const checksum = createHash('sha256').update(`${listing} ${position}`).digest().subarray(0, CHECKSUM_BYTES);
  return Buffer.concat([checksum, Buffer.from(position)]).toString('base64url');
}

function positionOf(cursor: unknown, listing: string): string {
  const position =
    typeof cursor === 'string' ? Buffer.from(cursor, 'base64url').toString('utf8', CHECKSUM_BYTES) : '';
  if (cursorOf(position, listing) !== cursor)
    throw new InvalidCallError('the cursor is not from this listing');
  return position;
}

function isGiven(bound: unknown): boolean {
  return bound !== undefined && bound !== null;
}

const min = (a: string, b: string): string => (a < b ? a : b);
const max = (a: string, b: string): string => (a < b ? b : a);
