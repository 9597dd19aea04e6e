import { decodeKey, encodeKey } from '../storage/keys.js';
import { indexView } from './index-view.js';
import {
  countIn,
  cursorOver,
  intervalOf,
  optionsOf,
  pageOf,
  rowOrderOf,
  scan,
  type GivenRange,
} from './key-range.js';
import type { OpenTable } from './open-table.js';
import { rowSourceOf } from './partial-rows.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { KeyBounds, TableIndex, TablePage } from '../definition/table.js';
import type { Transaction } from './transaction.js';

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

  *keys(range?: GivenRange): IterableIterator<unknown> {
    const options = optionsOf(range, 'keys');
    const order = rowOrderOf(this.#table);
    for (const [key] of scan(order, intervalOf(order, options), options.limit ?? Infinity))
      yield decodeKey(key);
  }

  values(range?: GivenRange): IterableIterator<unknown> {
    return this.#rows(range, false);
  }

  entries(range?: GivenRange): Entries {
    return this.#rows(range, true) as Entries;
  }

  page(range?: GivenRange): TablePage<unknown, unknown> {
    const options = optionsOf(range, 'page');
    const rows = rowSourceOf(this.#running(), this.#table, options.fields);
    const { pairs, next } = pageOf(this.#running(), rowOrderOf(this.#table), options);
    return { items: pairs.map(([key, stored]) => [decodeKey(key), rows.get(key, stored)]), next };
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
      throw new TypeError(`${this.#running().reader} cannot write to ${this.#schema.name}`);
    return this.#table;
  }

  /** This loop does without `scan`, because a second generator is costly for small rows. */
  *#rows(range: GivenRange | undefined, hasKeys: boolean): IterableIterator<unknown> {
    const table = this.#table;
    const options = optionsOf(range, 'range');
    const rows = rowSourceOf(this.#running(), table, options.fields);
    const order = rowOrderOf(table);
    const cursor = cursorOver(order, intervalOf(order, options));
    for (let count = 0, limit = options.limit ?? Infinity; count < limit; count++) {
      const pair = cursor.next();
      if (pair === undefined) return;
      const key = pair[0].slice(order.space.length);
      const row = rows.get(key, pair[1]);
      yield hasKeys ? [decodeKey(key), row] : row;
    }
  }
}
