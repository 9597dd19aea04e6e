import { invalidArgument } from '@coterie/contract/portable';

/**
 * A key, or one element of a tuple key. Keys of the same type are ordered by value. Strings are compared by UTF-16 code
 * units, and tuples are compared element by element.
 */
export type KeyPart = string | number | boolean | Date;
/** The key of a row: a string, a number, a boolean, a Date, or a tuple of these. */
export type RowKey = KeyPart | readonly KeyPart[];

/** A bound of a range: either a whole key, or the leading elements of a tuple key. */
export type KeyBound<K> = K extends readonly unknown[] ? Readonly<Partial<K>> : K;

/** The bounds of a range of keys. `gt`, `gte`, `lt` and `lte` are ignored if they are null or undefined. */
export interface KeyBounds<K> {
  readonly gt?: KeyBound<K> | null | undefined;
  readonly gte?: KeyBound<K> | null | undefined;
  readonly lt?: KeyBound<K> | null | undefined;
  readonly lte?: KeyBound<K> | null | undefined;
  /**
   * Selects the string keys that begin with this text, or the tuple keys that begin with these elements. If the option
   * is present but null or undefined, the method throws a `TypeError`.
   */
  readonly prefix?: KeyBound<K>;
}

/** A range of keys to iterate over. By default, the range covers all keys in ascending order. */
export interface KeyRange<K> extends KeyBounds<K> {
  /** Whether to iterate in descending order. Default false. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of rows to return. Default: no limit, or 50 for a page. */
  readonly limit?: number | undefined;
}

/** Selects one page of a range. `limit` must be a positive integer, and defaults to 50. */
export interface PageRange<K> extends KeyRange<K> {
  /** The `next` cursor of the previous page. Any other string makes the call fail with `COTERIE_E_CALL_INVALID`. */
  readonly after?: string | null | undefined;
}

/** The option of a query that reads only some fields of each row. */
interface WithFields<F> {
  /** The names of the fields to read. Nested fields cannot be named. */
  readonly fields: readonly F[];
}

/**
 * The compiler takes `any` for `F` when it compares overloads. With a plain `Pick`, it would then refuse a command's table
 * where a function expects a query's.
 */
type Picked<Row, F extends keyof Row> = unknown extends F ? Row : Pick<Row, F>;

/** One page of keys and rows. */
export interface TablePage<K, Row> {
  readonly items: [K, Row][];
  /** An opaque cursor to pass as `after` to read the next page. Null on the last page. */
  readonly next: string | null;
}

/** The options of a compound index. They follow the names of its fields. */
export interface IndexOptions {
  /**
   * What to do with a row in which a field after the first is null or undefined. `'first'` lists the row before those
   * that have a value, and `'omit'` leaves it out. Without this option, such a row cannot be written.
   */
  readonly nulls: 'first' | 'omit';
}

/** The names of a row's fields, and the paths to nested fields, such as `profile.email`, up to four levels deep. */
type FieldPath<Row, Above extends unknown[] = []> = Row extends KeyPart | Iterable<unknown>
  ? never
  : Above['length'] extends 4
    ? never
    : Row extends object
      ? { [F in keyof Row & string]: F | `${F}.${FieldPath<Row[F], [...Above, F]>}` }[keyof Row & string]
      : never;
type FieldName<Row> = 0 extends 1 & Row ? string : (keyof Row & string) | (FieldPath<Row> & string);

/** The type of the field with this name or path. */
type FieldType<Row, F> = 0 extends 1 & Row
  ? Row
  : Row extends unknown
    ? F extends keyof Row
      ? Row[F]
      : F extends `${infer First extends keyof Row & string}.${infer Rest}`
        ? FieldType<Row[First], Rest>
        : undefined
    : never;

/** For each field of an index, its name if the index can hold it, and otherwise a text that the compiler's error shows. */
type CheckedFields<Row, F extends readonly unknown[], AllowsNull> = {
  [At in keyof F]: unknown extends FieldType<Row, F[At]>
    ? F[At]
    : NonNullable<FieldType<Row, F[At]>> extends KeyPart
      ? [AllowsNull | Extract<At, '0'>] extends [never]
        ? [Extract<FieldType<Row, F[At]>, null | undefined>] extends [never]
          ? F[At]
          : "this field can be null, so add { nulls: 'first' } or { nulls: 'omit' } to the index"
        : F[At]
      : 'an indexed field must be a string, a number, a boolean or a Date';
};

/** The fields that an index can hold. Those after the first may be null only if `Allowed` includes null. */
type KeyField<Row, Allowed> = {
  [F in FieldName<Row>]: unknown extends FieldType<Row, F>
    ? F
    : FieldType<Row, F> extends KeyPart | Allowed
      ? F
      : never;
}[FieldName<Row>];
type OptionalKeyField<Row> = KeyField<Row, null | undefined>;

/**
 * The name of the indexed field, or several names for a compound index. A row is left out of the index if the first
 * field is null or undefined. If a later field can be null, the list must end with {@link IndexOptions}.
 */
export type IndexFields<Row> =
  | OptionalKeyField<Row>
  | readonly [OptionalKeyField<Row>, ...KeyField<Row, never>[]]
  | readonly KeyField<Row, never>[]
  | readonly [OptionalKeyField<Row>, ...OptionalKeyField<Row>[], IndexOptions];

/** The type that represents an index whose fields the compiler does not know. */
type AnyIndex = string[];
/** The fields that are covered by a single-field index. */
type SingleFields<Indexes> = Indexes extends [infer Field]
  ? Field
  : AnyIndex extends Indexes
    ? string
    : never;

/** A range selects a null only if both `gte` and `lte` have it. */
type IndexRange<Range, Lookup> =
  | Range
  | (Omit<Range, 'gte' | 'lte'> & { readonly gte: KeyBound<Lookup>; readonly lte: KeyBound<Lookup> });

/** The value of a field in a lookup. The first field of an index is never null. */
type LookupPart<Type, At> =
  | NonNullable<Type>
  | (At extends '0' ? never : null extends Type ? null : undefined extends Type ? null : never);

/**
 * An index, which finds the rows of a table by the values of their fields. Rows with equal values are returned in key
 * order. With `nulls: 'first'`, a `Lookup` selects the rows that lack a later field by a null in that position.
 */
export interface TableIndex<Row, K, Value, Lookup = Value> {
  /**
   * Returns the first row with this value, or undefined if there is no such row.
   * @throws TypeError if the value is null or undefined, or omits a field of a compound index
   */
  get(value: Lookup): Row | undefined;
  /**
   * Yields the key and the row for each row with this value.
   * @throws TypeError in the same cases as {@link get}
   */
  all(value: Lookup): IterableIterator<[K, Row]>;
  /** Yields the keys and rows whose values are in a range, in the order of the index. */
  range(range?: IndexRange<KeyRange<Value>, Lookup>): IterableIterator<[K, Row]>;
  /**
   * Returns one page of a range. The page's cursor can resume between two rows with equal values, which a bound such as
   * `gt` cannot do.
   */
  page(range?: IndexRange<PageRange<Value>, Lookup>): TablePage<K, Row>;
  /** Counts the rows in a range. The method adds up the sizes of the index's pages, and does not read the rows. */
  count(bounds?: IndexRange<KeyBounds<Value>, Lookup>): number;
}

/** An index as a query sees it. With the option `fields`, its methods return only those fields of each row. */
interface QueryIndex<Row, K, Value, Lookup = Value> extends TableIndex<Row, K, Value, Lookup> {
  get<F extends keyof Row & string>(value: Lookup, options: WithFields<F>): Picked<Row, F> | undefined;
  get(value: Lookup): Row | undefined;
  all<F extends keyof Row & string>(
    value: Lookup,
    options: WithFields<F>,
  ): IterableIterator<[K, Picked<Row, F>]>;
  all(value: Lookup): IterableIterator<[K, Row]>;
  range<F extends keyof Row & string>(
    range: IndexRange<KeyRange<Value>, Lookup> & WithFields<F>,
  ): IterableIterator<[K, Picked<Row, F>]>;
  range(range?: IndexRange<KeyRange<Value>, Lookup>): IterableIterator<[K, Row]>;
  page<F extends keyof Row & string>(
    range: IndexRange<PageRange<Value>, Lookup> & WithFields<F>,
  ): TablePage<K, Picked<Row, F>>;
  page(range?: IndexRange<PageRange<Value>, Lookup>): TablePage<K, Row>;
}

/** The methods that read a table, in commands and in queries. */
interface TableReads<Row, K, Indexes> extends Iterable<[K, Row]> {
  readonly size: number;
  get(key: K): Row | undefined;
  has(key: K): boolean;
  keys(range?: KeyRange<K>): IterableIterator<K>;
  values(range?: KeyRange<K>): IterableIterator<Row>;
  entries(range?: KeyRange<K>): IterableIterator<[K, Row]>;
  /**
   * Returns one page of a range. When you follow the cursor from page to page, each row appears once, even if the table
   * is written to in between.
   */
  page(range?: PageRange<K>): TablePage<K, Row>;
  /** Counts the rows in a range. If you pass bounds, the method adds up the sizes of the pages in the range. */
  count(bounds?: KeyBounds<K>): number;
  forEach(visit: (row: Row, key: K) => void): void;
  /**
   * Returns the index on the given fields.
   * @throws TypeError if the table does not declare that index
   */
  by<F extends FieldName<Row> & SingleFields<Indexes>>(
    field: F,
  ): TableIndex<Row, K, NonNullable<FieldType<Row, F>>>;
  by<F extends FieldName<Row>[] & Indexes>(
    ...fields: F
  ): TableIndex<
    Row,
    K,
    { [At in keyof F]: NonNullable<FieldType<Row, F[At]>> },
    { [At in keyof F]: LookupPart<FieldType<Row, F[At]>, At> }
  >;
}

/**
 * A table as a query sees it. It works like a `ReadonlyMap` whose entries are sorted by key. With the option `fields`, a
 * range returns only those fields of each row.
 */
export interface ReadonlyEngineTable<Row, K = string, Indexes = AnyIndex> extends TableReads<
  Row,
  K,
  Indexes
> {
  values<F extends keyof Row & string>(range: KeyRange<K> & WithFields<F>): IterableIterator<Picked<Row, F>>;
  values(range?: KeyRange<K>): IterableIterator<Row>;
  entries<F extends keyof Row & string>(
    range: KeyRange<K> & WithFields<F>,
  ): IterableIterator<[K, Picked<Row, F>]>;
  entries(range?: KeyRange<K>): IterableIterator<[K, Row]>;
  page<F extends keyof Row & string>(range: PageRange<K> & WithFields<F>): TablePage<K, Picked<Row, F>>;
  page(range?: PageRange<K>): TablePage<K, Row>;
  by<F extends FieldName<Row> & SingleFields<Indexes>>(
    field: F,
  ): QueryIndex<Row, K, NonNullable<FieldType<Row, F>>>;
  by<F extends FieldName<Row>[] & Indexes>(
    ...fields: F
  ): QueryIndex<
    Row,
    K,
    { [At in keyof F]: NonNullable<FieldType<Row, F[At]>> },
    { [At in keyof F]: LookupPart<FieldType<Row, F[At]>, At> }
  >;
}

/**
 * A table as a command sees it. If the command modifies a row that it has read from the table, the change is saved when
 * the command returns.
 */
export interface EngineTable<Row, K = string, Indexes = AnyIndex> extends TableReads<Row, K, Indexes> {
  /** Adds a row, or replaces the row that has this key, and returns the table. As in a `Map`, `get` then returns `row` itself. */
  set(key: K, row: Row): this;
  /** Deletes the row with this key. Returns false if there was no such row. */
  delete(key: K): boolean;
  /**
   * Deletes all rows. After a large table has been cleared, calls that use the table wait until all its rows have been
   * deleted.
   */
  clear(): void;
}

/** One change to the shape of a table's rows. Both `up` and `down` must be pure functions. */
export interface RowMigration {
  /** Converts a row from the previous shape to this one. */
  readonly up: (row: never) => unknown;
  /**
   * Converts a row back to the previous shape. Until `migrate` is called, written rows are converted with this
   * function. A write fails if `up` would not restore the row from the result.
   */
  readonly down: (row: never) => unknown;
  /**
   * The indexed fields that this migration leaves unchanged. Indexes on other fields are rebuilt, and take additional
   * space until the migration has run.
   */
  readonly keeps?: readonly string[];
}

/** The options of {@link table}. */
export interface EngineTableOptions<Row> {
  /** The indexes that `by` can use. Each entry is a field name, or a list of field names for a compound index. */
  readonly indexes?: readonly IndexFields<Row>[];
  /** The unique indexes. When a command returns, no two rows may have the same value in such an index. */
  readonly unique?: readonly IndexFields<Row>[];
  /**
   * All changes that have been made to the shape of the rows, starting with the oldest. Add new migrations only at the
   * end of the list.
   */
  readonly migrations?: readonly RowMigration[];
  /**
   * The name under which the rows are stored. When you rename a table, set this option to its original name. Default:
   * the table's name.
   */
  readonly storedAs?: string;
}

declare const holds: unique symbol;

/** The declaration of a table whose rows have the type `Row` and whose keys have the type `K`. */
export interface TableType<Row, K, Indexes = AnyIndex> {
  readonly [holds]?: readonly [K, Row, Indexes];
  readonly options: object;
  readonly schema?: object | true | undefined;
  readonly keyFields?: readonly string[] | undefined;
  readonly expiry?: { readonly field: string; readonly command?: string | undefined } | undefined;
}

/**
 * The table declaration that {@link table} returns. Its methods add indexes, just as the options of `table` do. If you
 * use the methods, the compiler also rejects a call of `by` on fields that have no index.
 */
export interface TableBuilder<Row, K, Indexes = AnyIndex> extends TableType<Row, K, Indexes> {
  /** Adds an index on one field, or a compound index on several fields. */
  readonly index: IndexAdder<Row, K, Indexes>;
  /** Adds a unique index. When a command returns, no two rows may have the same value in this index. */
  readonly unique: IndexAdder<Row, K, Indexes>;
  /**
   * Declares the fields that form the key, which gives the key its type: the value of one field, or a tuple of the
   * values of several fields. The table refuses a row under any other key.
   */
  key<F extends [OwnKeyField<Row>, ...OwnKeyField<Row>[]]>(
    ...fields: F
  ): TableBuilder<Row, KeyOf<Row, F>, Indexes>;
  /**
   * Deletes each row soon after the time in this field, which is a `Date` or milliseconds since 1970. Reads return the
   * row until then. A row without a value stays. The table gets an index on the field. See docs/reference/expiry.md.
   * @param command an internal command that is scheduled with the key and the row of each deletion
   */
  expires<F extends FieldName<Row>>(
    field: TimeField<Row, F>,
    command?: string,
  ): TableBuilder<Row, K, Indexes | [F]>;
}

/** The field's name if it can hold a time, and otherwise a text that the compiler's error shows. */
type TimeField<Row, F> =
  unknown extends FieldType<Row, F>
    ? F
    : NonNullable<FieldType<Row, F>> extends number | Date
      ? F
      : 'the time of expiry must be a Date or a number of milliseconds';

type OwnKeyField<Row> = KeyField<Row, never> & keyof Row;
type KeyOf<Row, F> = F extends [infer Only]
  ? FieldType<Row, Only>
  : { readonly [At in keyof F]: FieldType<Row, F[At]> };

interface IndexAdder<Row, K, Indexes> {
  <F extends [FieldName<Row>, ...FieldName<Row>[]]>(
    ...fields: [...F, IndexOptions] & [...CheckedFields<Row, F, true>, IndexOptions]
  ): TableBuilder<Row, K, Indexes | F>;
  <F extends [FieldName<Row>, ...FieldName<Row>[]]>(
    ...fields: F extends CheckedFields<Row, F, never> ? F : CheckedFields<Row, F, never>
  ): TableBuilder<Row, K, Indexes | F>;
}

/** A Standard Schema, or a JSON Schema, from which TypeBox also provides a type. */
type RowSchema<Row> =
  | { readonly '~standard': { readonly types?: { readonly output: Row } | undefined } }
  | ({ readonly static?: Row; readonly '~standard'?: never } & {
      [Keyword in (typeof SCHEMA_KEYWORDS)[number]]: Readonly<Record<Keyword, unknown>> &
        Readonly<Record<string, unknown>>;
    }[(typeof SCHEMA_KEYWORDS)[number]]);

/** An argument of `table` with one of these keys is a schema, and not the options. */
const SCHEMA_KEYWORDS = [
  'type',
  'properties',
  '$ref',
  '$schema',
  'anyOf',
  'oneOf',
  'allOf',
  'enum',
  'const',
] as const;

type WithoutIndexes = { readonly indexes?: never; readonly unique?: never };

/**
 * Declares a table whose rows must fit a schema, which also provides their type. The schema checks each row that a
 * command changes, and never transforms it. For keys other than strings, specify both types: `table<Order, number>(Order)`.
 */
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  schema: RowSchema<Row> | true,
  options?: NoInfer<EngineTableOptions<Row>> & WithoutIndexes,
): NoInfer<TableBuilder<Row, K, never>>;
/** Declares a table with a schema, whose indexes are listed in `options`. */
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  schema: RowSchema<Row> | true,
  options: NoInfer<EngineTableOptions<Row>>,
): NoInfer<TableBuilder<Row, K>>;
/**
 * Declares a table. Use it in the `tables` of a definition, for example `{ users: table<User>().unique('email') }`.
 * Keys are strings by default.
 */
// Rows default to `any`, as in JavaScript, where they have no declared type.
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options?: NoInfer<EngineTableOptions<Row>> & WithoutIndexes,
): NoInfer<TableBuilder<Row, K, never>>;
/**
 * Declares a table whose indexes are listed in `options`. TypeScript cannot infer the indexes when you specify `Row`
 * explicitly, so calls of `by` are checked only at run time.
 */
// oxlint-disable-next-line typescript/no-explicit-any
export function table<Row = any, K extends RowKey = string>(
  options?: NoInfer<EngineTableOptions<Row>>,
): NoInfer<TableBuilder<Row, K>>;
export function table(first: object | true = {}, second?: object): object {
  const hasSchema =
    second !== undefined ||
    first === true ||
    ['~standard', '~refine', ...SCHEMA_KEYWORDS].some((key) => key in Object(first));
  return builderOf(hasSchema ? { options: second ?? {}, schema: first } : { options: first });
}

function builderOf(type: TableType<unknown, unknown>): object {
  const options: Partial<Record<'indexes' | 'unique', unknown[]>> = type.options;
  const adding =
    (list: 'indexes' | 'unique') =>
    (...fields: unknown[]): object =>
      builderOf({ ...type, options: { ...options, [list]: [...(options[list] ?? []), fields] } });
  return {
    ...type,
    key: (...keyFields: string[]): object => builderOf({ ...type, keyFields }),
    index: adding('indexes'),
    unique: adding('unique'),
    expires(field: string, command?: string): object {
      if (type.expiry !== undefined)
        throw invalidArgument(`expires: the rows of this table already expire by ${type.expiry.field}`);
      return builderOf({ ...type, expiry: { field, command } });
    },
  };
}

export type TableTypes = Readonly<Record<string, TableType<unknown, unknown>>>;
/** The writable tables in a command's context. `T` is the type of the table declarations. */
export type TablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K, infer Indexes>
    ? EngineTable<Row, K, Indexes>
    : never;
};
/** The read-only tables in a query's context. `T` is the type of the table declarations. */
export type ReadonlyTablesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K, infer Indexes>
    ? ReadonlyEngineTable<Readonly<Row>, K, Indexes>
    : never;
};
/** The contents of all tables as tests see them, with one `Map` for each table. */
export type MapsOf<T> = {
  readonly [N in keyof T]: T[N] extends TableType<infer Row, infer K> ? Map<K, Row> : never;
};
export type RowsOf<T> = {
  readonly [N in keyof T]?: T[N] extends TableType<infer Row, infer K> ? Iterable<readonly [K, Row]> : never;
};
