import { decodeKey, encodeKey } from '../storage/keys.js';
import type { Pair } from '../storage/keyspace.js';
import { indexView } from './index-view.js';
import { countIn, intervalOf, optionsOf, pageOf, rowOrderOf, scan } from './key-range.js';
import type { OpenTable } from './open-table.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { KeyBounds, KeyRange, PageRange, TableIndex, TablePage } from '../definition/table.js';
import type { Transaction } from './transaction.js';

type Range = KeyRange<unknown>;
type Entries = IterableIterator<[unknown, unknown]>;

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

  clear(...args: readonly unknown[]): void {
    if (args.length > 0)
      throw new TypeError(
        'clear deletes all rows, and takes no arguments. To delete a range, write: for (const key of table.keys(range)) table.delete(key)',
      );
    this.#writable.clear();
  }

  *keys(range?: Range): IterableIterator<unknown> {
    for (const [key] of this.#scan(range)) yield decodeKey(key);
  }

  *values(range?: Range): IterableIterator<unknown> {
    const table = this.#table;
    for (const pair of this.#scan(range)) yield table.get(pair[0], pair[1]);
  }

  *entries(range?: Range): Entries {
    const table = this.#table;
    for (const pair of this.#scan(range)) yield [decodeKey(pair[0]), table.get(pair[0], pair[1])];
  }

  page(range?: PageRange<unknown>): TablePage<unknown, unknown> {
    const { pairs, next } = pageOf(this.#running(), rowOrderOf(this.#table), optionsOf(range, 'page'));
    return { items: pairs.map(([key, stored]) => [decodeKey(key), this.#table.get(key, stored)]), next };
  }

  count(bounds?: KeyBounds<unknown>): number {
    const order = rowOrderOf(this.#table);
    const interval = intervalOf(order, optionsOf(bounds, 'bounds'));
    return interval.types.length === 0 ? this.size : countIn(order, interval);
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
    return indexView(this.#schema, index, this.#running);
  }

  get #table(): OpenTable {
    return this.#running().open(this.#schema);
  }

  get #writable(): OpenTable {
    if (this.#running().caller === undefined)
      throw new TypeError(`a query cannot write to ${this.#schema.name}`);
    return this.#table;
  }

  #scan(range?: Range): Iterable<Pair> {
    const options = optionsOf(range, 'range');
    const order = rowOrderOf(this.#table);
    return scan(order, intervalOf(order, options), options.limit ?? Infinity);
  }
}
