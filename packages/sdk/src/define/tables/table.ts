/** Keys of one type are ordered by value, strings by UTF-16 code units, and tuples part by part. */
export type KeyPart = string | number | boolean | Date;
export type RowKey = KeyPart | readonly KeyPart[];

/** A key, or the first parts of a tuple. */
export type KeyBound<K> = K extends readonly unknown[] ? Readonly<Partial<K>> : K;

export interface KeyRange<K> {
  readonly gt?: KeyBound<K> | undefined;
  readonly gte?: KeyBound<K> | undefined;
  readonly lt?: KeyBound<K> | undefined;
  readonly lte?: KeyBound<K> | undefined;
  /** The beginning of a string, or the first parts of a tuple. */
  readonly prefix?: KeyBound<K> | undefined;
  readonly reverse?: boolean | undefined;
  readonly limit?: number | undefined;
}

/** A field of the rows, or several for a compound index. A row in which one is null or undefined is not in the index. */
export type IndexFields<Row> = (keyof Row & string) | readonly (keyof Row & string)[];

/** Finds the rows of a table by the values of fields. Rows with equal values come in the order of their keys. */
export interface TableIndex<Row, K, Value> {
  /** The first row with this value. */
  get(value: Value): Row | undefined;
  /** The keys and rows with this value. */
  all(value: Value): IterableIterator<[K, Row]>;
  range(range?: KeyRange<Value>): IterableIterator<[K, Row]>;
}

/** A table in a query: a `ReadonlyMap` in the order of its keys. */
export interface ReadonlyEngineTable<Row, K = string> extends Iterable<[K, Row]> {
  readonly size: number;
  get(key: K): Row | undefined;
  has(key: K): boolean;
  keys(range?: KeyRange<K>): IterableIterator<K>;
  values(range?: KeyRange<K>): IterableIterator<Row>;
  entries(range?: KeyRange<K>): IterableIterator<[K, Row]>;
  forEach(visit: (row: Row, key: K) => void): void;
  /** The index on these fields, which the table must declare. */
  by<F extends keyof Row & string>(field: F): TableIndex<Row, K, NonNullable<Row[F]>>;
  by<F extends (keyof Row & string)[]>(
    ...fields: F
  ): TableIndex<Row, K, { [At in keyof F]: NonNullable<Row[F[At]]> }>;
}

/** A table in a command. Changes to a row that it has returned are saved when the command returns. */
export interface EngineTable<Row, K = string> extends ReadonlyEngineTable<Row, K> {
  set(key: K, row: Row): this;
  delete(key: K): boolean;
  clear(): void;
}

/** One change of the shape of a table's rows. Both functions are pure. */
export interface RowMigration {
  /** From the earlier shape to this one. */
  readonly up: (row: never) => unknown;
  /** The inverse, for writes until `migrate` is called. A write fails if `up` would not restore its row. */
  readonly down: (row: never) => unknown;
  /** The indexed fields that are equal in both shapes. Indexes on others can be read only after the migration. */
  readonly keeps?: readonly string[];
}

export interface EngineTableOptions<Row> {
  readonly indexes?: readonly IndexFields<Row>[];
  /** Indexes in which no two rows may have the same value when a command returns. */
  readonly unique?: readonly IndexFields<Row>[];
  /** All changes of shape so far, the oldest first. Only append to it. */
  readonly migrations?: readonly RowMigration[];
}

declare const holds: unique symbol;

/** Declares a table with rows `Row` under keys `K`. */
export interface TableType<Row, K> {
  readonly [holds]?: readonly [K, Row];
  readonly options: object;
}

/** For `tables` of a definition: `{ users: table<User>({ unique: ['email'] }) }`. */
// As in JavaScript, where rows have no declared type.
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options: NoInfer<EngineTableOptions<Row>> = {},
): TableType<NoInfer<Row>, NoInfer<K>> {
  return { options };
}

export type TableTypes = Readonly<Record<string, TableType<unknown, unknown>>>;
export type TablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K> ? EngineTable<Row, K> : never;
};
export type ReadonlyTablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K>
    ? ReadonlyEngineTable<Readonly<Row>, K>
    : never;
};
/** The rows of all tables, as tests see them. */
export type MapsOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K> ? Map<K, Row> : never;
};
export type RowsOf<T> = {
  readonly [N in keyof T]?: T[N] extends TableType<infer Row, infer K> ? Iterable<readonly [K, Row]> : never;
};
