import { decodeKey, encodePart, skipParts } from '../storage/keys.js';
import { catalogIndexOf, indexPrefix, type CatalogIndex } from '../definition/catalog.js';
import {
  countIn,
  intervalOf,
  optionsOf,
  pageOf,
  scan,
  type GivenRange,
  type Interval,
  type Order,
} from './key-range.js';
import { refuseMixedTimes } from './mixed-times.js';
import type { OpenTable } from './open-table.js';
import { rowSourceOf, type RowSource } from './partial-rows.js';
import { TemporaryError } from './rows.js';
import type { DeclaredIndex, TableSchema } from '../definition/table-schema.js';
import type { PageRange, TableIndex } from '../definition/table.js';
import type { Transaction } from './transaction.js';
import { NULL_PART } from '../definition/index-values.js';
import { SELECTED_NULL, withSelectedNulls } from './null-bounds.js';

type Entries = IterableIterator<[unknown, unknown]>;

/** What `by` returns. It works on whichever transaction is running. */
export function indexView(
  schema: TableSchema,
  declared: DeclaredIndex,
  running: () => Transaction,
): TableIndex<unknown, unknown, unknown> {
  const { fields } = declared;
  const table = (): OpenTable => running().open(schema);
  const sourceOf = (options: GivenRange): RowSource => rowSourceOf(running(), table(), options.fields);
  const open = (): Order | undefined => orderOf(running(), table(), declared);

  function checked(given: GivenRange | undefined, kind: Parameters<typeof optionsOf>[1]): GivenRange {
    const options = optionsOf(given, kind);
    // A text would also match the tenant "acme2" for "acme".
    if (fields.length > 1 && options.prefix !== undefined && !Array.isArray(options.prefix))
      throw new TypeError(
        `the index of ${schema.name} has several fields, so its prefix must be an array: { prefix: [${fields[0]}] }`,
      );
    return withSelectedNulls(options, declared);
  }

  /** @param isExact whether the range is the lookup of one value, which may have any type */
  function* range(given: GivenRange | undefined, isExact: boolean): Entries {
    const options = checked(given, 'range');
    const rows = sourceOf(options);
    const order = open();
    if (order === undefined) return;
    const interval = intervalIn(order, declared, options, true);
    // A row that the loop moves ahead in the index must not come again (the Halloween problem).
    const seen = new Set<string>();
    for (const [entry] of scan(order, isExact ? { ...interval, types: [] } : interval)) {
      if (!(seen.size < (options.limit ?? Infinity))) return;
      const key = keyOf(entry, declared);
      if (seen.has(key)) continue;
      seen.add(key);
      // This throws if the iterator has outlived its handler.
      running();
      yield [decodeKey(key), rows.get(key)];
    }
  }

  function all(value: unknown, options?: unknown, collection?: unknown): Entries {
    // A missing or partial bound would match other rows.
    if (value === undefined || value === null || [value].flat().length !== fields.length)
      throw new TypeError(`the index of ${schema.name} needs a value for ${fields.join(', ')}`);
    // A callback, as in `values.map(index.get)`, also receives a position, or a key and its collection.
    const given = typeof options === 'number' || collection !== undefined ? {} : (options ?? {});
    if (typeof given !== 'object' || Object.keys(given).some((key) => key !== 'fields'))
      throw new TypeError(`the second argument of a lookup in ${schema.name} is an object with fields`);
    return range({ ...given, gte: value, lte: value }, true);
  }

  return {
    all,
    range: (given?: GivenRange) => range(given, false),
    get: (value: unknown, options?: unknown, collection?: unknown) =>
      (all(value, options, collection).next().value as [unknown, unknown] | undefined)?.[1],
    page(given?: GivenRange) {
      const options = checked(given, 'page');
      const rows = sourceOf(options);
      const { keys, next } = indexKeys(running(), table(), declared, options);
      return { items: keys.map((key): [unknown, unknown] => [decodeKey(key), rows.get(key)]), next };
    },
    count(given) {
      const options = checked(given, 'bounds');
      const order = open();
      return order === undefined ? 0 : countIn(order, intervalIn(order, declared, options, false));
    },
  };
}

/** @throws TypeError if the result would be wrong because the index has both Dates and numbers as times of expiry */
function intervalIn(
  order: Order,
  { fields }: DeclaredIndex,
  range: GivenRange,
  isOrdered: boolean,
): Interval {
  const interval = intervalOf(order, range);
  refuseMixedTimes(order, fields, interval, isOrdered);
  return interval;
}

/** The encoded keys of the rows on a page. */
function indexKeys(
  transaction: Transaction,
  table: OpenTable,
  declared: DeclaredIndex,
  range: PageRange<unknown>,
): { keys: string[]; next: string | null } {
  const order = orderOf(transaction, table, declared);
  if (order === undefined) return { keys: [], next: null };
  if (table.schema.expiry !== undefined) intervalIn(order, declared, range, true);
  const { pairs, next } = pageOf(transaction, order, range);
  return { keys: pairs.map(([entry]) => keyOf(entry, declared)), next };
}

/** The encoded key of the row that an entry of the index stands for. */
export function keyOf(entry: string, { fields }: DeclaredIndex): string {
  return entry.slice(skipParts(entry, 0, fields.length));
}

/** Returns undefined if the table is empty and has no complete index. */
export function orderOf(
  transaction: Transaction,
  table: OpenTable,
  declared: DeclaredIndex,
): Order | undefined {
  const index = completeIndex(transaction, table, declared);
  if (index === undefined) return undefined;
  table.refresh(index, declared);
  return {
    space: indexPrefix(index.id),
    // The name omits the fields, so that a cursor survives their renaming.
    name: `${table.schema.storedAs} ${declared.fields.length}`,
    index: { fields: declared.fields, place: table.schema.indexes.indexOf(declared) },
    encode: (value) =>
      [value]
        .flat()
        .map((part) => (part === SELECTED_NULL ? NULL_PART : encodePart(part)))
        .join(''),
    table,
  };
}

/**
 * Returns undefined if the table is empty and has no complete index.
 * @throws TemporaryError if the index would miss rows
 */
function completeIndex(
  transaction: Transaction,
  table: OpenTable,
  declared: DeclaredIndex,
): CatalogIndex | undefined {
  const { schema, catalog } = table;
  const index = catalogIndexOf(catalog, declared);
  let error = index?.backfill?.error;
  const lag = declared.hasDefault === true ? table.catchUpDefaults() : undefined;
  if (lag !== undefined) error ??= lag.failure;
  else if (index !== undefined && index.backfill === undefined) {
    const derived = table.derived.find((each) => each === index);
    if (derived === undefined) return index;
    const { isBehind, failure } = table.catchUp(derived);
    if (!isBehind && failure === undefined) return index;
    error = failure;
  }
  // The size is read last, because a live query that reads it runs again for each new row.
  if (table.size === 0) return undefined;
  if (error === undefined) return transaction.waitFor(schema, declared);
  throw new TemporaryError(
    `the index of ${schema.name} on ${declared.fields.join(', ')} is incomplete: ${error}`,
  );
}
