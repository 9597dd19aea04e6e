import { token } from './token.js';

/** The types of database values. The numbers are the same as in corosync's icmap. */
export const ValueType = {
  int8: 1,
  uint8: 2,
  int16: 3,
  uint16: 4,
  int32: 5,
  uint32: 6,
  int64: 7,
  uint64: 8,
  float: 9,
  double: 10,
  string: 11,
  binary: 12,
} as const;
export type ValueType = (typeof ValueType)[keyof typeof ValueType];

/**
 * A database value and its type. 64-bit integers are bigints, all other numeric types are numbers, and binary values
 * are Uint8Arrays.
 */
export type DatabaseValue =
  | { readonly type: 1 | 2 | 3 | 4 | 5 | 6 | 9 | 10; readonly value: number }
  | { readonly type: 7 | 8; readonly value: bigint }
  | { readonly type: 11; readonly value: string }
  | { readonly type: 12; readonly value: Uint8Array };

/** A change to one key of the database. `old` is the previous value, and `value` is the new value. */
export interface DatabaseChange {
  readonly kind: 'add' | 'modify' | 'delete';
  readonly key: string;
  readonly old: DatabaseValue | undefined;
  readonly value: DatabaseValue | undefined;
}

/**
 * The result of `Database.adjust`. `missing` means that the key does not exist, and `not-integer` means that its value
 * is not an integer.
 */
export type Adjusted = 'done' | 'missing' | 'not-integer';

/**
 * The in-memory key-value store that holds the node's configuration and statistics. corosync calls it icmap.
 *
 * A key consists of 3 to 255 characters from `A-Z a-z 0-9 . _ - / :`. Strings and binary values are limited to 16,384
 * bytes. The executive and the engines can write any key, including keys that are read-only for clients.
 */
export interface Database {
  get(key: string): DatabaseValue | undefined;
  /**
   * Sets the value of a key.
   * @throws CoterieError COTERIE_E_DATABASE_KEY if the key is invalid, or COTERIE_E_DATABASE_VALUE if the value has the
   * wrong type or is out of range
   */
  set(key: string, value: DatabaseValue): void;
  /**
   * Adds `step`, a signed 32-bit integer, to an integer value. As in corosync, the value wraps around at the limits of
   * its type.
   */
  adjust(key: string, step: number): Adjusted;
  /** Deletes a key. Returns whether it existed. */
  delete(key: string): boolean;
  /** Returns the existing keys that start with `prefix`, in ascending byte order. */
  keys(prefix?: string): string[];
  /**
   * Calls `listener` after every change to `key`. If `prefix` is true, it tracks every key that starts with `key`.
   * Setting a key to its current type and value does not count as a change. Listeners receive the changes in the order
   * in which they were made. Returns a function that removes the listener with immediate effect.
   */
  track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void;
  /**
   * Calls `apply` and treats the changes that it makes as one group, as a reload does. Listeners registered with
   * {@link track} receive each change when it is made. Listeners registered with {@link onChange} receive all the
   * changes together, after `apply` has returned.
   */
  change(apply: () => void): void;
  /**
   * Calls `listener` once after each completed change to keys that start with one of the `prefixes`. A change to a
   * single key completes immediately, whereas the changes made within {@link change} complete together when that call
   * ends. `keys` contains every key that was set or deleted. Returns a function that removes the listener with
   * immediate effect.
   */
  onChange(prefixes: readonly string[], listener: (keys: ReadonlySet<string>) => void): () => void;
  /** Whether the key is read-only for clients. */
  readOnly(key: string): boolean;
  /** Makes a key read-only for clients. If `prefix` is true, this applies to all keys that start with `key`. */
  protect(key: string, prefix: boolean): void;
}
export const Database = token<Database>('Database');

/** Functions that create typed database values, such as `value.u32(5)`. */
export const value = {
  u8: (n: number): DatabaseValue => ({ type: ValueType.uint8, value: n }),
  u16: (n: number): DatabaseValue => ({ type: ValueType.uint16, value: n }),
  u32: (n: number): DatabaseValue => ({ type: ValueType.uint32, value: n }),
  i32: (n: number): DatabaseValue => ({ type: ValueType.int32, value: n }),
  u64: (n: bigint): DatabaseValue => ({ type: ValueType.uint64, value: n }),
  string: (text: string): DatabaseValue => ({ type: ValueType.string, value: text }),
} as const;
