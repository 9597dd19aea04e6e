import { token } from './token.js';

/** Value types with corosync's icmap numbers. */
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

/** A value with its type: 64-bit integers are bigint, other numbers number, binaries Uint8Array. */
export type DatabaseValue =
  | { readonly type: 1 | 2 | 3 | 4 | 5 | 6 | 9 | 10; readonly value: number }
  | { readonly type: 7 | 8; readonly value: bigint }
  | { readonly type: 11; readonly value: string }
  | { readonly type: 12; readonly value: Uint8Array };

export interface DatabaseChange {
  readonly kind: 'add' | 'modify' | 'delete';
  readonly key: string;
  readonly old: DatabaseValue | undefined;
  readonly value: DatabaseValue | undefined;
}

/** The result of an adjustment. `missing`: the key does not exist. `not-integer`: it has a value of another type. */
export type Adjusted = 'done' | 'missing' | 'not-integer';

/**
 * The node's configuration and statistics, in memory (corosync: icmap). Keys have 3 to 255 characters of `A-Z a-z 0-9
 * . _ - / :`. Strings and binaries have at most 16,384 bytes. The executive and the engines may also write keys that
 * are read-only for clients.
 */
export interface Database {
  get(key: string): DatabaseValue | undefined;
  /** @throws CoterieError COTERIE_E_DATABASE_KEY, COTERIE_E_DATABASE_VALUE (type or range). */
  set(key: string, value: DatabaseValue): void;
  /** Adds `step` (i32, may be negative) to an integer. At the ends of its type it wraps around, as in corosync. */
  adjust(key: string, step: number): Adjusted;
  /** Deletes a key. Returns whether it existed. */
  delete(key: string): boolean;
  /** The existing keys that start with `prefix`, in ascending byte order. */
  keys(prefix?: string): string[];
  /**
   * Calls `listener` after every change of `key`, or with `prefix` of every key that starts with it. Setting the same
   * type and value again is no change. Listeners get the changes in the order in which they were made. Returns the
   * function that removes the listener at once.
   */
  track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void;
  /**
   * Calls `apply`, which makes several changes that belong together, such as those of a reload. Listeners of {@link
   * track} get each change when it is made. Listeners of {@link onChange} get all of them at once, after `apply` has
   * returned.
   */
  change(apply: () => void): void;
  /**
   * Calls `listener` once after each complete change of keys that start with one of the `prefixes`. The change of a
   * single key is complete at once. The changes within {@link change} are complete at its end. `keys` has each key
   * once that was set or deleted. Returns the function that removes the listener at once.
   */
  onChange(prefixes: readonly string[], listener: (keys: ReadonlySet<string>) => void): () => void;
  /** Whether the key is read-only for clients. */
  readOnly(key: string): boolean;
  /** Makes a key read-only for clients, or with `prefix` all keys that start with it. */
  protect(key: string, prefix: boolean): void;
}
export const Database = token<Database>('Database');

/** Makes typed values: `value.u32(5)`. */
export const value = {
  u8: (n: number): DatabaseValue => ({ type: ValueType.uint8, value: n }),
  u16: (n: number): DatabaseValue => ({ type: ValueType.uint16, value: n }),
  u32: (n: number): DatabaseValue => ({ type: ValueType.uint32, value: n }),
  i32: (n: number): DatabaseValue => ({ type: ValueType.int32, value: n }),
  u64: (n: bigint): DatabaseValue => ({ type: ValueType.uint64, value: n }),
  string: (text: string): DatabaseValue => ({ type: ValueType.string, value: text }),
} as const;
