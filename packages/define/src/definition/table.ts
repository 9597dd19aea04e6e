/**
 * A key, or one part of a tuple key. Keys of one type are ordered by value, strings by UTF-16 code units, and
 * tuples part by part.
 */
export type KeyPart = string | number | boolean | Date;
/** The key of a row: a string, a number, a boolean, a Date, or a tuple of these. */
export type RowKey = KeyPart | readonly KeyPart[];

/** A key, or the first parts of a tuple. */
export type KeyBound<K> = K extends readonly unknown[] ? Readonly<Partial<K>> : K;

/** The bounds of a range of keys. A bound that is null or undefined is ignored. */
export interface KeyBounds<K> {
  readonly gt?: KeyBound<K> | null | undefined;
  readonly gte?: KeyBound<K> | null | undefined;
  readonly lt?: KeyBound<K> | null | undefined;
  readonly lte?: KeyBound<K> | null | undefined;
  /** Selects the strings that begin with this text, or the tuples that begin with these parts. */
  readonly prefix?: KeyBound<K> | null | undefined;
}

/** A range of keys to iterate over. Default: all keys, in ascending order. */
export interface KeyRange<K> extends KeyBounds<K> {
  /** Whether to iterate in descending order. Default false. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of rows to return. Default: no limit, or 50 for a page. */
  readonly limit?: number | undefined;
}

/** The range of one page. `limit` is a whole number from 1, and defaults to 50. */
export interface PageRange<K> extends KeyRange<K> {
  /** The `next` cursor of the previous page. Any other text fails the call with `COTERIE_E_CALL_INVALID`. */
  readonly after?: string | null | undefined;
}

/** One page of keys and rows. */
export interface TablePage<K, Row> {
  readonly items: [K, Row][];
  /** An opaque cursor, to pass as `after`. Null on the last page. */
  readonly next: string | null;
}

/**
 * A field of the rows, or several for a compound index. A row in which one is null or undefined is not in the index.
 */
export type IndexFields<Row> = (keyof Row & string) | readonly (keyof Row & string)[];

/** Stands for the fields of an index that the compiler does not know. */
type AnyIndex = string[];
/** The fields that have an index of their own. */
type SingleFields<Indexes> = Indexes extends [infer Field]
  ? Field
  : AnyIndex extends Indexes
    ? string
    : never;

/** Finds the rows of a table by the values of fields. Rows with equal values come in the order of their keys. */
export interface TableIndex<Row, K, Value> {
  /**
   * Returns the first row with this value.
   * @throws TypeError if the value is null or undefined, or lacks a part of a compound index
   */
  get(value: Value): Row | undefined;
  /**
   * Yields the keys and rows with this value.
   * @throws TypeError like {@link get}
   */
  all(value: Value): IterableIterator<[K, Row]>;
  /** Yields the keys and rows whose values are in a range, in the order of the index. */
  range(range?: KeyRange<Value>): IterableIterator<[K, Row]>;
  /** Returns one page of a range. Unlike a bound, its cursor can resume between rows with equal values. */
  page(range?: PageRange<Value>): TablePage<K, Row>;
  /** Counts the rows in a range. This visits each index entry in the range, but reads no row. */
  count(bounds?: KeyBounds<Value>): number;
}

/** A table in a query: a `ReadonlyMap` in the order of its keys. */
export interface ReadonlyEngineTable<Row, K = string, Indexes = AnyIndex> extends Iterable<[K, Row]> {
  readonly size: number;
  get(key: K): Row | undefined;
  has(key: K): boolean;
  keys(range?: KeyRange<K>): IterableIterator<K>;
  values(range?: KeyRange<K>): IterableIterator<Row>;
  entries(range?: KeyRange<K>): IterableIterator<[K, Row]>;
  /** Returns one page of a range. Successive pages have each row once, whatever is written between them. */
  page(range?: PageRange<K>): TablePage<K, Row>;
  /** Counts the rows in a range. With bounds, this visits each key in the range. */
  count(bounds?: KeyBounds<K>): number;
  forEach(visit: (row: Row, key: K) => void): void;
  /**
   * Returns the index on these fields.
   * @throws TypeError unless the table declares that index
   */
  by<F extends keyof Row & string & SingleFields<Indexes>>(field: F): TableIndex<Row, K, NonNullable<Row[F]>>;
  by<F extends (keyof Row & string)[] & Indexes>(
    ...fields: F
  ): TableIndex<Row, K, { [At in keyof F]: NonNullable<Row[F[At] & keyof Row]> }>;
}

/** A table in a command. Changes in place to a row that was read from it are saved when the command returns. */
export interface EngineTable<Row, K = string, Indexes = AnyIndex> extends ReadonlyEngineTable<
  Row,
  K,
  Indexes
> {
  set(key: K, row: Row): this;
  delete(key: K): boolean;
  /** Deletes all rows. After a large table is cleared, calls that use it wait until its rows are deleted. */
  clear(): void;
}

/** One change of the shape of a table's rows. Both functions must be pure. */
export interface RowMigration {
  /** Converts a row from the previous shape to this one. */
  readonly up: (row: never) => unknown;
  /**
   * The inverse of `up`, used for writes until `migrate` is called. A write fails if `up` would not restore
   * its row.
   */
  readonly down: (row: never) => unknown;
  /**
   * The indexed fields that are equal in both shapes. Indexes on other fields are rebuilt, and take more
   * space until the migration.
   */
  readonly keeps?: readonly string[];
}

/** The options of {@link table}. */
export interface EngineTableOptions<Row> {
  /** The indexes for `by`. Each is a field, or a list of fields for a compound index. */
  readonly indexes?: readonly IndexFields<Row>[];
  /** Indexes in which no two rows may have the same value when a command returns. */
  readonly unique?: readonly IndexFields<Row>[];
  /** All changes of shape so far, the oldest first. Only append to this list. */
  readonly migrations?: readonly RowMigration[];
  /** The original name of a renamed table, under which its rows stay stored. Default: the table's name. */
  readonly storedAs?: string;
}

declare const holds: unique symbol;

/** Declares a table with rows `Row` under keys `K`. */
export interface TableType<Row, K, Indexes = AnyIndex> {
  readonly [holds]?: readonly [K, Row, Indexes];
  readonly options: object;
}

/**
 * What `table` returns. Its methods add an index, as the options do, and let the compiler reject `by` on
 * undeclared fields.
 */
export interface TableBuilder<Row, K, Indexes = AnyIndex> extends TableType<Row, K, Indexes> {
  /** Adds an index on a field, or a compound index on several. */
  index<F extends [keyof Row & string, ...(keyof Row & string)[]]>(
    ...fields: F
  ): TableBuilder<Row, K, Indexes | F>;
  /** Adds an index in which no two rows may have the same value when a command returns. */
  unique<F extends [keyof Row & string, ...(keyof Row & string)[]]>(
    ...fields: F
  ): TableBuilder<Row, K, Indexes | F>;
}

/**
 * Declares a table, for `tables` of a definition: `{ users: table<User>().unique('email') }`. Keys are
 * strings by default.
 */
// Rows default to `any`, as in JavaScript, where they have no declared type.
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options?: NoInfer<EngineTableOptions<Row>> & { readonly indexes?: never; readonly unique?: never },
): TableBuilder<NoInfer<Row>, NoInfer<K>, never>;
/**
 * Declares a table with indexes in its options. TypeScript infers nothing beside an explicit `Row`, so `by`
 * is then checked only at run time.
 */
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options?: NoInfer<EngineTableOptions<Row>>,
): TableBuilder<NoInfer<Row>, NoInfer<K>>;
export function table(options: EngineTableOptions<Record<string, unknown>> = {}): object {
  const adding =
    (list: 'indexes' | 'unique') =>
    (...fields: string[]): object =>
      table<Record<string, unknown>>({ ...options, [list]: [...(options[list] ?? []), fields] });
  return { options, index: adding('indexes'), unique: adding('unique') };
}

export type TableTypes = Readonly<Record<string, TableType<unknown, unknown>>>;
/** The tables `T` as a command's context has them. */
export type TablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K, infer Indexes>
    ? EngineTable<Row, K, Indexes>
    : never;
};
/** The tables `T` as a query's context has them. */
export type ReadonlyTablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K, infer Indexes>
    ? ReadonlyEngineTable<Readonly<Row>, K, Indexes>
    : never;
};
/** The rows of all tables, as tests see them. */
export type MapsOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K> ? Map<K, Row> : never;
};
export type RowsOf<T> = {
  readonly [N in keyof T]?: T[N] extends TableType<infer Row, infer K> ? Iterable<readonly [K, Row]> : never;
};
