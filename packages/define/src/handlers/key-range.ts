import { InvalidCallError } from '../wire/limit-error.js';
import { encodeKey } from '../storage/keys.js';
import { prefixEnd, successor, type Cursor, type Pair } from '../storage/keyspace.js';
import { boundTypes, refuseAbsentTypes, type BoundType } from './bound-types.js';
import { cursorOf, positionOf, type Listing } from './cursors.js';
import type { Transaction } from './transaction.js';
import type { OpenTable } from './open-table.js';
import type { KeyRange, PageRange } from '../definition/table.js';

const BOUNDS = ['gt', 'gte', 'lt', 'lte', 'prefix'];
const KEYS = [...BOUNDS, 'reverse', 'limit'];
const RANGE = [...KEYS, 'fields'];
const OPTIONS = { bounds: BOUNDS, keys: KEYS, range: RANGE, page: [...RANGE, 'after'] };
const DEFAULT_PAGE_ROWS = 50;
/** A handler may pass on a range that comes from its caller. */
const MAX_SHOWN_CHARS = 60;

/** The options that a handler has passed. `partial-rows.ts` checks the fields. */
export type GivenRange = PageRange<unknown> & { readonly fields?: unknown };

/** The ordered keys of a table or of an index. */
export interface Order extends Listing {
  /** The prefix of all keys in this order. */
  readonly space: string;
  encode(bound: unknown): string;
  readonly table: OpenTable;
}

export function rowOrderOf(table: OpenTable): Order {
  return { space: table.prefix, name: table.schema.storedAs, encode: encodeKey, table };
}

/** The keys from `from` up to but not including `to`. */
export interface Interval {
  readonly from: string;
  readonly to: string;
  readonly reverse: boolean;
  /** The types of the bounds' parts. The interval omits the keys that cannot be compared with a bound. */
  readonly types: readonly BoundType[];
}

/**
 * Validates the options of a range. Null counts as undefined, which JSON lacks.
 * @throws TypeError for an unknown option, or for a prefix without a value
 */
export function optionsOf<R extends object>(
  range: R | null | undefined,
  kind: keyof typeof OPTIONS,
): Partial<R> {
  if (range === undefined || range === null) return {};
  const known = OPTIONS[kind];
  if (typeof range !== 'object') throw new TypeError(`a range is an object with ${known.join(', ')}`);
  const unknown = Object.keys(range).find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new TypeError(
      `unknown option ${JSON.stringify(unknown.slice(0, MAX_SHOWN_CHARS))}: a range is an object with ${known.join(', ')}`,
    );
  // A prefix often selects a tenant, so a user who lacks that claim must not receive the rows of all tenants.
  if ('prefix' in range && !isGiven(range.prefix))
    throw new TypeError(
      `the prefix of a range is ${String(range.prefix)}: pass a value, or omit "prefix" to select all rows`,
    );
  if (kind !== 'page' && Number.isNaN(Number((range as KeyRange<unknown>).limit ?? 0)))
    throw new TypeError('the limit of a range is not a number');
  return range;
}

export function intervalOf(order: Order, { gt, gte, lt, lte, prefix, reverse }: KeyRange<unknown>): Interval {
  const { space } = order;
  const types: BoundType[] = [];
  const leading = Array.isArray(prefix) ? order.encode(prefix) : '';
  const encode = (bound: unknown, side: BoundType['side']): string => {
    const encoded = order.encode(bound);
    // A bound that forgets the tenant would select all rows of the prefix, or none.
    if (!encoded.startsWith(leading) && !leading.startsWith(encoded))
      throw new TypeError('a bound of a range must begin with the parts of its prefix');
    types.push(...boundTypes(space, encoded, side));
    return space + encoded;
  };
  let from = isGiven(prefix)
    ? encode(prefix, 'prefix').slice(0, typeof prefix === 'string' ? -1 : undefined)
    : space;
  let to = prefixEnd(from);
  if (isGiven(gte)) from = max(from, encode(gte, 'lower'));
  if (isGiven(gt)) {
    const bound = encode(gt, 'lower');
    // Longer tuples follow the key of a row, while the first parts of a tuple stand for all that have them.
    const isKey = Array.isArray(gt) && order.table.writes.get(bound) !== undefined;
    from = max(from, isKey ? successor(bound) : prefixEnd(bound));
  }
  if (isGiven(lt)) to = min(to, encode(lt, 'upper'));
  if (isGiven(lte)) to = min(to, prefixEnd(encode(lte, 'upper')));
  return { from, to, reverse: Boolean(reverse), types };
}

/** Yields the pairs of an interval, with `order.space` removed from the keys. A command may write during the scan. */
export function* scan(order: Order, interval: Interval, limit = Infinity): Generator<Pair, void> {
  const cursor = cursorOver(order, interval);
  for (let count = 0; count < limit; count++) {
    const pair = cursor.next();
    if (pair === undefined) return;
    yield [pair[0].slice(order.space.length), pair[1]];
  }
}

/** @throws TypeError if a bound has the wrong type */
export function countIn({ table }: Order, interval: Interval): number {
  let count = 0;
  for (const piece of piecesOf(interval)) count += table.writes.count(...piece);
  refuseAbsentTypes(table, interval.types);
  return count;
}

/** The parts of an interval whose keys can be compared with its bounds. */
function piecesOf({ from, to, types }: Interval): (readonly [from: string, to: string])[] {
  let pieces: (readonly [from: string, to: string])[] = [[from, to]];
  for (const { otherTypes } of types)
    if (otherTypes !== undefined)
      pieces = pieces
        .flatMap(([start, end]) => [
          [start, min(end, otherTypes[0])] as const,
          [max(start, otherTypes[1]), end] as const,
        ])
        .filter(([start, end]) => start < end);
  return pieces;
}

/** The cursor's first step throws a `TypeError` if a bound has the wrong type. */
export function cursorOver({ table }: Order, interval: Interval): Cursor {
  const { from, to, reverse, types } = interval;
  if (types.length === 0) return table.cursor(from, to, reverse);
  const pieces = piecesOf(interval);
  const nextPiece = (): Cursor | undefined => {
    const piece = reverse ? pieces.pop() : pieces.shift();
    return piece && table.cursor(...piece, reverse);
  };
  let cursor = nextPiece();
  let isFirst = true;
  return {
    next() {
      let pair: Pair | undefined;
      while (cursor !== undefined && (pair = cursor.next()) === undefined) cursor = nextPiece();
      if (isFirst) refuseAbsentTypes(table, types, pair?.[0]);
      isFirst = false;
      return pair;
    },
  };
}

/** A cursor is the last key of its page, so no write can make it invalid. @throws InvalidCallError */
export function pageOf(
  transaction: Transaction,
  order: Order,
  range: PageRange<unknown>,
): { pairs: Pair[]; next: string | null } {
  const limit = range.limit ?? DEFAULT_PAGE_ROWS;
  if (!Number.isInteger(limit) || limit < 1)
    throw new InvalidCallError('the limit of a page is a whole number from 1');
  const { interval, cursorAt } = restOf(transaction, order, range);
  const pairs = [...scan(order, interval, limit + 1)];
  if (pairs.length <= limit) return { pairs, next: null };
  pairs.pop();
  return { pairs, next: cursorAt(pairs.at(-1)![0]) };
}

/**
 * Returns the part of a range that follows its cursor, and a function that makes the cursor for a key of {@link scan}.
 * @throws InvalidCallError
 */
export function restOf(
  transaction: Transaction,
  order: Order,
  range: PageRange<unknown>,
): { interval: Interval; cursorAt: (position: string) => string } {
  const interval = intervalOf(order, range);
  const { reverse } = interval;
  let { from, to } = interval;
  const listing = { name: `${order.name} ${reverse}`, index: order.index };
  if (isGiven(range.after) && range.after !== '') {
    const last = order.space + positionOf(transaction, range.after, listing);
    if (reverse) to = min(to, last);
    else from = max(from, successor(last));
  }
  return {
    interval: { ...interval, from, to },
    cursorAt: (position) => cursorOf(transaction, position, listing),
  };
}

function isGiven(bound: unknown): boolean {
  return bound !== undefined && bound !== null;
}

const min = (a: string, b: string): string => (a < b ? a : b);
const max = (a: string, b: string): string => (a < b ? b : a);
