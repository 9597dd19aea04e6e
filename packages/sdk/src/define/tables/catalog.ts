import { encodePart } from '../storage/keys.js';
import { Prefix, type Keyspace } from '../storage/keyspace.js';
import type { IndexSchema } from './schema.js';

/** A pass over all rows of a table. */
export interface Backfill {
  /** The encoded key at which it goes on. */
  cursor: string;
  /** Why it is stuck, and when it is tried again. */
  error?: string;
  retryAt?: number;
}

/** Every node maintains it, whether its code declares it or not. It is computed from the rows as they are stored. */
export interface CatalogIndex extends IndexSchema {
  readonly id: number;
  backfill?: Backfill;
}

export interface CatalogTable {
  readonly name: string;
  /** Rows are written in this shape, and none has an earlier one than `oldestShape`. */
  shape: number;
  oldestShape: number;
  indexes: CatalogIndex[];
  /** Present while a migration runs. */
  backfill?: Backfill;
}

/** The replicated description of the tables. With it, nodes with different code keep the same rules. */
export interface Catalog {
  readonly tables: CatalogTable[];
  nextIndexId: number;
  /** The ids of indexes whose entries have yet to be deleted. */
  readonly dropped: number[];
}

export function readCatalog(keyspace: Keyspace): Catalog {
  const text = keyspace.get(Prefix.catalog);
  return text === undefined ? { tables: [], nextIndexId: 0, dropped: [] } : (JSON.parse(text) as Catalog);
}

export function named<T extends { readonly name: string }>(
  all: readonly T[] | undefined,
  name: string,
): T | undefined {
  return all?.find((each) => each.name === name);
}

export function rowPrefix(table: string): string {
  return `${Prefix.row}${table}/`;
}

/** An entry of an index is this prefix, the values and the row's key, without a value. */
export function indexPrefix(id: number): string {
  return `${Prefix.index}${id}/`;
}

/** Undefined: the row is not in the index. @throws TypeError for a field that cannot be a key */
export function indexValues({ fields }: IndexSchema, row: unknown): string | undefined {
  if (typeof row !== 'object' || row === null) return undefined;
  let values = '';
  for (const field of fields) {
    const value: unknown = Object.hasOwn(row, field) ? Reflect.get(row, field) : undefined;
    if (value === undefined || value === null) return undefined;
    try {
      values += encodePart(value);
    } catch (cause) {
      throw new TypeError(`the indexed field ${field}: ${(cause as Error).message}`, { cause });
    }
  }
  return values;
}
