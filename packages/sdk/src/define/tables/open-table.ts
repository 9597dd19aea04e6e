import { decodeKey } from '../storage/keys.js';
import { Prefix, firstWith, prefixEnd, successor } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { indexPrefix, indexValues, rowPrefix, type CatalogIndex, type CatalogTable } from './catalog.js';
import { decodeRow, downgradeRow, encodeRow, shapeOf, storedRow } from './rows.js';
import type { TableSchema } from './schema.js';

/** A row that the handler holds, and may change in place. */
interface HeldRow {
  readonly value: unknown;
  /** What the write set has, and the same in this code's shape. */
  stored: string | undefined;
  encoded: string | undefined;
  /** By the id of an index: the row's values when that index was read last. */
  indexed?: Map<number, string | undefined>;
}

/** One table in one transaction. Keys are encoded. */
export class OpenTable {
  readonly prefix: string;
  private readonly held = new Map<string, HeldRow>();
  /** The values that this transaction has added to unique indexes. */
  private readonly claims: (readonly [CatalogIndex, string])[] = [];
  private added = 0;

  constructor(
    readonly schema: TableSchema,
    readonly catalog: CatalogTable,
    private readonly writes: WriteSet,
    private readonly readOnly: boolean,
  ) {
    this.prefix = rowPrefix(schema.name);
  }

  get size(): number {
    return Number(this.writes.get(Prefix.rowCount + this.schema.name) ?? 0) + this.added;
  }

  /** A unique index that cannot yet tell whether a value of this transaction is free. */
  get incompleteIndex(): CatalogIndex | undefined {
    return this.claims.find(([{ backfill }]) => backfill !== undefined && backfill.error === undefined)?.[0];
  }

  stored(key: string): string | undefined {
    return this.held.get(key)?.stored ?? this.writes.get(this.prefix + key);
  }

  get(key: string, stored = this.stored(key)): unknown {
    const { schema, held } = this;
    if (stored === undefined) return undefined;
    const known = held.get(key);
    if (known !== undefined) return known.value;
    const value = decodeRow(schema, stored);
    if (!this.readOnly)
      held.set(key, {
        value,
        stored,
        encoded: shapeOf(stored) === schema.shape ? stored : encodeRow(value, schema.shape),
      });
    return value;
  }

  set(key: string, value: unknown): void {
    const row: HeldRow = { value, stored: this.stored(key), encoded: undefined };
    this.flush(key, row);
    this.held.set(key, row);
  }

  delete(key: string): boolean {
    const stored = this.stored(key);
    this.write(key, stored, undefined);
    this.held.delete(key);
    return stored !== undefined;
  }

  /** Makes an index show the changes that the handler has made in place. */
  refresh(index: CatalogIndex): void {
    this.held.forEach((row, key) => {
      const values = indexValues(index, row.value);
      if (row.indexed?.has(index.id) === true && row.indexed.get(index.id) === values) return;
      this.flush(key, row);
      (row.indexed ??= new Map()).set(index.id, values);
    });
  }

  /** Replaces a stored row, with its index entries. It changes nothing if it throws. */
  write(key: string, old: string | undefined, stored: string | undefined): void {
    if (old === stored) return;
    const { indexes } = this.catalog;
    if (indexes.length > 0) {
      const [before, after] = [old && storedRow(old), stored && storedRow(stored)];
      const values = indexes.map((index) => indexValues(index, after));
      indexes.forEach((index, at) => this.reindex(index, key, indexedValues(index, before), values[at]));
    }
    this.writes.set(this.prefix + key, stored, old ?? null);
    this.added += Number(old === undefined) - Number(stored === undefined);
  }

  reindex(index: CatalogIndex, key: string, old: string | undefined, values: string | undefined): void {
    if (old === values) return;
    const prefix = indexPrefix(index.id);
    if (old !== undefined) this.writes.set(prefix + old + key, undefined);
    if (values === undefined) return;
    this.writes.set(prefix + values + key, '');
    if (index.unique) this.claims.push([index, prefix + values]);
  }

  /** Writes the rows that have changed. @throws Error for one that cannot be stored, or violates a unique index */
  close(): void {
    const { writes, schema } = this;
    this.held.forEach((row, key) => typeof row.value === 'object' && this.flush(key, row));
    if (this.added !== 0) writes.put(Prefix.rowCount + schema.name, `${this.size}`);
    for (const [{ fields }, prefix] of this.claims) {
      const first = firstWith(writes, prefix);
      const second = first && writes.seek(successor(first[0]), prefixEnd(prefix));
      if (second === undefined) continue;
      const keys = [first!, second].map(([entry]) => JSON.stringify(decodeKey(entry.slice(prefix.length))));
      const message = `the rows ${keys.join(' and ')} of ${schema.name} have the same ${fields.join(' and ')}, which must be unique`;
      throw Object.assign(new Error(message), { table: schema.name, unique: fields });
    }
  }

  private flush(key: string, row: HeldRow): void {
    const { schema, catalog } = this;
    const encoded = encodeRow(row.value, schema.shape);
    if (encoded === row.encoded) return;
    const stored = catalog.shape === schema.shape ? encoded : downgradeRow(schema, encoded, catalog.shape);
    this.write(key, row.stored, stored);
    row.stored = stored;
    row.encoded = encoded;
    row.indexed?.clear();
  }
}

/** A row from before the index may have a field that cannot be a key. It has no entry, and a command must be able to repair it. */
function indexedValues(index: CatalogIndex, row: unknown): string | undefined {
  try {
    return indexValues(index, row);
  } catch {
    return undefined;
  }
}
