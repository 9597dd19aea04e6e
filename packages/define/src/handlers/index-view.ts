import { decodeKey, encodePart, skipParts } from '../storage/keys.js';
import { indexPrefix, type CatalogIndex } from '../definition/catalog.js';
import { countIn, intervalOf, optionsOf, pageOf, scan, type Order } from './key-range.js';
import type { OpenTable } from './open-table.js';
import { TemporaryError } from './rows.js';
import type { DeclaredIndex, TableSchema } from '../definition/table-schema.js';
import type { KeyRange, PageRange, TableIndex } from '../definition/table.js';
import type { Transaction } from './transaction.js';

type Entries = IterableIterator<[unknown, unknown]>;

/** What `by` returns. It works on whichever transaction is running. */
export function indexView(
  schema: TableSchema,
  declared: DeclaredIndex,
  running: () => Transaction,
): TableIndex<unknown, unknown, unknown> {
  const { fields } = declared;
  const table = (): OpenTable => running().open(schema);
  const rowOf = (key: string): [unknown, unknown] => [decodeKey(key), table().get(key)];
  const open = (): Order | undefined => orderOf(running(), table(), declared);

  function* range(given?: KeyRange<unknown>): Entries {
    const options = optionsOf(given, 'range');
    const order = open();
    if (order === undefined) return;
    // A row that the loop moves ahead in the index must not come again (the Halloween problem).
    const seen = new Set<string>();
    for (const [entry] of scan(order, intervalOf(order, options))) {
      if (!(seen.size < (options.limit ?? Infinity))) return;
      const key = keyOf(entry, declared);
      if (seen.has(key)) continue;
      seen.add(key);
      yield rowOf(key);
    }
  }

  function all(value: unknown): Entries {
    // A missing or partial bound would match other rows.
    if (value === undefined || value === null || [value].flat().length !== fields.length)
      throw new TypeError(`the index of ${schema.name} needs a value for ${fields.join(', ')}`);
    return range({ gte: value, lte: value });
  }

  return {
    all,
    range,
    get: (value) => (all(value).next().value as [unknown, unknown] | undefined)?.[1],
    page(given) {
      const { keys, next } = indexKeys(running(), table(), declared, optionsOf(given, 'page'));
      return { items: keys.map(rowOf), next };
    },
    count(given) {
      const options = optionsOf(given, 'bounds');
      const order = open();
      return order === undefined ? 0 : countIn(order, intervalOf(order, options));
    },
  };
}

/** The encoded keys of the rows on a page. */
export function indexKeys(
  transaction: Transaction,
  table: OpenTable,
  declared: DeclaredIndex,
  range: PageRange<unknown>,
): { keys: string[]; next: string | null } {
  const order = orderOf(transaction, table, declared);
  if (order === undefined) return { keys: [], next: null };
  const { pairs, next } = pageOf(order, range);
  return { keys: pairs.map(([entry]) => keyOf(entry, declared)), next };
}

function keyOf(entry: string, { fields }: DeclaredIndex): string {
  return entry.slice(skipParts(entry, 0, fields.length));
}

/** Returns undefined if the table is empty and has no complete index. */
function orderOf(transaction: Transaction, table: OpenTable, declared: DeclaredIndex): Order | undefined {
  const index = completeIndex(transaction, table, declared);
  if (index === undefined) return undefined;
  table.refresh(index);
  return {
    space: indexPrefix(index.id),
    // The name omits the fields, so that a cursor survives their renaming.
    name: `${table.schema.storedAs} ${declared.fields.length}`,
    encode: (value) => [value].flat().map(encodePart).join(''),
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
  const isStored = declared.since <= catalog.oldestShape;
  const stored = isStored
    ? catalog.indexes.find(({ signature }) => signature === declared.signature)
    : undefined;
  if (stored !== undefined && stored.backfill === undefined) return stored;
  const derived = stored
    ? undefined
    : table.derived.find(({ derivation }) => derivation === declared.derivation);
  let error = (stored ?? derived)?.backfill?.error;
  if (derived !== undefined && derived.backfill === undefined) {
    const { isBehind, failure } = table.catchUp(derived);
    if (!isBehind && failure === undefined) return derived;
    error = failure;
  }
  // The size is read last, because a live query that reads it runs again for each new row.
  if (table.size === 0) return undefined;
  if (!isStored && transaction.catalog.hasEarlierRelease === true)
    error = 'a migration changes its fields, and a node runs an earlier release of Coterie';
  if (error === undefined) return transaction.waitFor(schema, declared);
  throw new TemporaryError(
    `the index of ${schema.name} on ${declared.fields.join(', ')} is incomplete: ${error}`,
  );
}
