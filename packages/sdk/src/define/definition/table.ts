/** Keys of one type are ordered by value, strings by UTF-16 code units, and tuples part by part. */
export type KeyPart = string | number | boolean | Date;
export type RowKey = KeyPart | readonly KeyPart[];

/** A key, or the first parts of a tuple. */
export type KeyBound<K> = K extends readonly unknown[] ? Readonly<Partial<K>> : K;

/** A bound that is null or undefined is no bound. */
export interface KeyBounds<K> {
  readonly gt?: KeyBound<K> | null | undefined;
  readonly gte?: KeyBound<K> | null | undefined;
  readonly lt?: KeyBound<K> | null | undefined;
  readonly lte?: KeyBound<K> | null | undefined;
  /** The beginning of a string, or the first parts of a tuple. */
  readonly prefix?: KeyBound<K> | null | undefined;
}

export interface KeyRange<K> extends KeyBounds<K> {
  readonly reverse?: boolean | undefined;
  readonly limit?: number | undefined;
}

/** `limit` is 50 by default. */
export interface PageRange<K> extends KeyRange<K> {
  /** `next` of the page before. A client that sends anything else gets `COTERIE_E_CALL_INVALID`. */
  readonly after?: string | null | undefined;
}

export interface TablePage<K, Row> {
  readonly items: [K, Row][];
  /** An opaque cursor. Null: this is the last page. */
  readonly next: string | null;
}

/** A field of the rows, or several for a compound index. A row in which one is null or undefined is not in the index. */
export type IndexFields<Row> = (keyof Row & string) | readonly (keyof Row & string)[];

/** The fields of each index of a table. This one stands for indexes that the compiler does not know. */
type AnyIndex = string[];
/** The fields that have an index of their own. */
type SingleFields<Indexes> = Indexes extends [infer Field]
  ? Field
  : AnyIndex extends Indexes
    ? string
    : never;

/** Finds the rows of a table by the values of fields. Rows with equal values come in the order of their keys. */
export interface TableIndex<Row, K, Value> {
  /** The first row with this value. */
  get(value: Value): Row | undefined;
  /** The keys and rows with this value. */
  all(value: Value): IterableIterator<[K, Row]>;
  range(range?: KeyRange<Value>): IterableIterator<[K, Row]>;
  /** Unlike a bound, its cursor also continues between rows with equal values. */
  page(range?: PageRange<Value>): TablePage<K, Row>;
  /** It visits the entries in the range, but reads no row. */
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
  /** Successive pages have each row once, whatever is written between them. */
  page(range?: PageRange<K>): TablePage<K, Row>;
  /** With bounds, it visits the keys in the range. */
  count(bounds?: KeyBounds<K>): number;
  forEach(visit: (row: Row, key: K) => void): void;
  /** The index on these fields, which the table must declare. */
  by<F extends keyof Row & string & SingleFields<Indexes>>(field: F): TableIndex<Row, K, NonNullable<Row[F]>>;
  by<F extends (keyof Row & string)[] & Indexes>(
    ...fields: F
  ): TableIndex<Row, K, { [At in keyof F]: NonNullable<Row[F[At] & keyof Row]> }>;
}

/** A table in a command. Changes to a row that it has returned are saved when the command returns. */
export interface EngineTable<Row, K = string, Indexes = AnyIndex> extends ReadonlyEngineTable<
  Row,
  K,
  Indexes
> {
  set(key: K, row: Row): this;
  delete(key: K): boolean;
  /** After a large table is cleared, calls that use it wait until its rows are deleted. */
  clear(): void;
}

/** One change of the shape of a table's rows. Both functions are pure. */
export interface RowMigration {
  /** From the earlier shape to this one. */
  readonly up: (row: never) => unknown;
  /** The inverse, for writes until `migrate` is called. A write fails if `up` would not restore its row. */
  readonly down: (row: never) => unknown;
  /** The indexed fields that are equal in both shapes. Indexes on others are built anew, and take more room until the migration. */
  readonly keeps?: readonly string[];
}

export interface EngineTableOptions<Row> {
  readonly indexes?: readonly IndexFields<Row>[];
  /** Indexes in which no two rows may have the same value when a command returns. */
  readonly unique?: readonly IndexFields<Row>[];
  /** All changes of shape so far, the oldest first. Only append to it. */
  readonly migrations?: readonly RowMigration[];
  /** For a table that was renamed: its first name, under which its rows stay. */
  readonly storedAs?: string;
}

declare const holds: unique symbol;

/** Declares a table with rows `Row` under keys `K`. */
export interface TableType<Row, K, Indexes = AnyIndex> {
  readonly [holds]?: readonly [K, Row, Indexes];
  readonly options: object;
}

/** What `table` returns. Its methods add an index, as the options do. The compiler then refuses `by` for any other. */
export interface TableBuilder<Row, K, Indexes = AnyIndex> extends TableType<Row, K, Indexes> {
  index<F extends [keyof Row & string, ...(keyof Row & string)[]]>(
    ...fields: F
  ): TableBuilder<Row, K, Indexes | F>;
  /** No two rows may have the same value when a command returns. */
  unique<F extends [keyof Row & string, ...(keyof Row & string)[]]>(
    ...fields: F
  ): TableBuilder<Row, K, Indexes | F>;
}

/** For `tables` of a definition: `{ users: table<User>().unique('email') }`. */
// As in JavaScript, where rows have no declared type.
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options?: NoInfer<EngineTableOptions<Row>> & { readonly indexes?: never; readonly unique?: never },
): TableBuilder<NoInfer<Row>, NoInfer<K>, never>;
/** With indexes in the options. TypeScript infers nothing beside an explicit `Row`, so `by` is then checked only at run time. */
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
export type TablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K, infer Indexes>
    ? EngineTable<Row, K, Indexes>
    : never;
};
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
