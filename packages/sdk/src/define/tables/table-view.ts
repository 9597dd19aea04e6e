import { decodeKey, encodeKey, encodePart, skipParts } from '../storage/keys.js';
import { prefixEnd, type Pair } from '../storage/keyspace.js';
import { indexPrefix, type CatalogIndex } from './catalog.js';
import type { OpenTable } from './open-table.js';
import { TemporaryError } from './rows.js';
import type { IndexSchema, TableSchema } from './schema.js';
import type { KeyRange, TableIndex } from './table.js';
import type { Transaction } from './transaction.js';

type Range = KeyRange<unknown>;
type Entries = IterableIterator<[unknown, unknown]>;

const RANGE_OPTIONS = ['gt', 'gte', 'lt', 'lte', 'prefix', 'reverse', 'limit'];

/** The `EngineTable` that handlers get. It works on whichever transaction is running. */
export class TableView {
  readonly #schema: TableSchema;
  readonly #running: () => Transaction;

  constructor(schema: TableSchema, running: () => Transaction) {
    this.#schema = schema;
    this.#running = running;
  }

  get size(): number {
    return this.#table.size;
  }

  get(key: unknown): unknown {
    return this.#table.get(encodeKey(key));
  }

  has(key: unknown): boolean {
    return this.#table.stored(encodeKey(key)) !== undefined;
  }

  set(key: unknown, row: unknown): this {
    this.#writable.set(encodeKey(key), row);
    return this;
  }

  delete(key: unknown): boolean {
    return this.#writable.delete(encodeKey(key));
  }

  clear(): void {
    const table = this.#writable;
    for (const [key] of this.#scan(table.prefix, encodeKey)) table.delete(key);
  }

  *keys(range?: Range): IterableIterator<unknown> {
    for (const [key] of this.#scan(this.#table.prefix, encodeKey, range)) yield decodeKey(key);
  }

  *values(range?: Range): IterableIterator<unknown> {
    for (const [key, stored] of this.#scan(this.#table.prefix, encodeKey, range))
      yield this.#table.get(key, stored);
  }

  *entries(range?: Range): Entries {
    for (const [key, stored] of this.#scan(this.#table.prefix, encodeKey, range))
      yield [decodeKey(key), this.#table.get(key, stored)];
  }

  [Symbol.iterator](): Entries {
    return this.entries();
  }

  forEach(visit: (row: unknown, key: unknown) => void): void {
    for (const [key, row] of this) visit(row, key);
  }

  by(...fields: string[]): TableIndex<unknown, unknown, unknown> {
    const { name, indexes } = this.#schema;
    const index = indexes.find(
      (each) =>
        each.fields.length === fields.length && each.fields.every((field, at) => field === fields[at]),
    );
    if (index === undefined) throw new TypeError(`${name} declares no index on ${fields.join(', ')}`);
    const all = (value: unknown): Entries => {
      // An undefined or partial bound would match other rows.
      if (value === undefined || [value].flat().length !== fields.length)
        throw new TypeError(`the index of ${name} needs a value for ${fields.join(', ')}`);
      return this.#lookUp(index, { gte: value, lte: value });
    };
    return {
      all,
      get: (value) => (all(value).next().value as [unknown, unknown] | undefined)?.[1],
      range: (range) => this.#lookUp(index, range),
    };
  }

  get #table(): OpenTable {
    return this.#running().open(this.#schema);
  }

  get #writable(): OpenTable {
    if (this.#running().caller === undefined)
      throw new TypeError(`a query cannot write to ${this.#schema.name}`);
    return this.#table;
  }

  *#lookUp(declared: IndexSchema, range?: Range): Entries {
    const index = this.#complete(declared);
    if (index === undefined) return;
    this.#table.refresh(index);
    const encode = (value: unknown): string => [value].flat().map(encodePart).join('');
    // A row that the loop moves ahead in the index must not come again (the Halloween problem).
    const seen = new Set<string>();
    for (const [entry] of this.#scan(indexPrefix(index.id), encode, { ...range, limit: undefined })) {
      if (!(seen.size < (range?.limit ?? Infinity))) return;
      const key = entry.slice(skipParts(entry, 0, index.fields.length));
      if (seen.has(key)) continue;
      seen.add(key);
      yield [decodeKey(key), this.#table.get(key)];
    }
  }

  /** Undefined: the table is empty. @throws TemporaryError if the index would miss rows */
  #complete(declared: IndexSchema): CatalogIndex | undefined {
    const { schema, catalog } = this.#table;
    const index = catalog.indexes.find(({ signature }) => signature === declared.signature);
    const migrates = schema.migrations
      .slice(catalog.oldestShape)
      .some(({ keeps = [] }) => declared.fields.some((field) => !keeps.includes(field)));
    if (index !== undefined && index.backfill === undefined && !migrates) return index;
    // Only now, because a live query that reads the size runs again for each new row.
    if (this.size === 0) return undefined;
    const stuck = !migrates
      ? index?.backfill?.error
      : catalog.shape < schema.shape
        ? 'no migration "keeps" its fields, and "migrate" has not been called'
        : catalog.backfill?.error;
    if (stuck === undefined) return this.#running().waitFor(schema, declared);
    throw new TemporaryError(
      `the index of ${schema.name} on ${declared.fields.join(', ')} is incomplete: ${stuck}`,
    );
  }

  /** The handler may write meanwhile. The keys come without `space`. */
  *#scan(space: string, encode: (key: unknown) => string, range: Range = {}): Generator<Pair, void> {
    const unknown = Object.keys(range).find((key) => !RANGE_OPTIONS.includes(key));
    if (unknown !== undefined || typeof range !== 'object')
      throw new TypeError(`a range is an object with ${RANGE_OPTIONS.join(', ')}`);
    const { gt, gte, lt, lte, prefix, limit = Infinity } = range;
    const reverse = Boolean(range.reverse);
    let from =
      space +
      (prefix === undefined ? '' : encode(prefix).slice(0, typeof prefix === 'string' ? -1 : undefined));
    let to = prefixEnd(from);
    if (gte !== undefined) from = max(from, space + encode(gte));
    if (gt !== undefined) from = max(from, prefixEnd(space + encode(gt)));
    if (lt !== undefined) to = min(to, space + encode(lt));
    if (lte !== undefined) to = min(to, prefixEnd(space + encode(lte)));
    const transaction = this.#running();
    const cursor = transaction.cursor(from, to, reverse);
    for (let count = 0; count < limit; count++) {
      if (this.#running() !== transaction) throw new TypeError('a loop over a table has outlived its handler');
      const pair = cursor.next();
      if (pair === undefined) return;
      yield [pair[0].slice(space.length), pair[1]];
    }
  }
}

const min = (a: string, b: string): string => (a < b ? a : b);
const max = (a: string, b: string): string => (a < b ? b : a);
