import { attempt } from '@coterie/contract';
import { decodeKey } from '../storage/keys.js';
import {
  Prefix,
  firstWith,
  pairsWith,
  prefixEnd,
  seekingCursor,
  successor,
  type Cursor,
  type Keyspace,
} from '../storage/keyspace.js';
import { WriteSet } from '../storage/write-set.js';
import {
  indexPrefix,
  indexValues,
  rowCountOf,
  rowPrefix,
  type CatalogIndex,
  type CatalogTable,
  type DerivedIndex,
} from '../definition/catalog.js';
import { pendingPrefix, presenceKey, setEntry } from './derived-entries.js';
import { FieldWatch } from './field-watch.js';
import { decodeRow, downgradeRow, encodeRow, inRow, shapeOf, storedRow } from './rows.js';
import type { TableSchema } from '../definition/table-schema.js';

/**
 * How much of clearing a table, or of deriving pending rows, a transaction does itself. Later records do
 * larger jobs.
 */
const MAX_INLINE_ROWS = 1000;
const MAX_INLINE_BYTES = 256 * 1024;
const NO_INDEXES: readonly DerivedIndex[] = [];
const EMPTY: Keyspace = { get: () => undefined, seek: () => undefined };

/** What a derived index lacks. */
interface Lag {
  /** Whether too many rows are pending to derive them in this transaction. */
  isBehind: boolean;
  /** The first row whose entry cannot be derived, and why. */
  failure: string | undefined;
}

/** A row that the handler holds, and may change in place. */
interface HeldRow {
  readonly key: string;
  readonly value: unknown;
  /** The row as the write set has it, and the same row encoded in this code's shape. */
  stored: string | undefined;
  encoded: string | undefined;
}

/** One table in one transaction. Keys are encoded. */
export class OpenTable {
  readonly prefix: string;
  /** The derived indexes whose entries this code can compute. */
  readonly derived: readonly DerivedIndex[];
  /** Whether the table was cleared, so that {@link writes} is a separate write set. */
  isCleared = false;
  /** A unique index that cannot yet tell whether a value of this transaction is free. */
  incompleteIndex: CatalogIndex | undefined;
  private readonly held = new Map<string, HeldRow>();
  /** The values that this transaction has added to unique indexes. */
  private readonly claims: (readonly [CatalogIndex, string])[] = [];
  /** A watch for each index that was read, by index id. */
  private watches: Map<number, FieldWatch<HeldRow>> | undefined;
  private lags: Map<DerivedIndex, Lag> | undefined;
  private added = 0;

  constructor(
    readonly schema: TableSchema,
    readonly catalog: CatalogTable,
    public writes: WriteSet,
    private readonly readOnly: boolean,
  ) {
    this.prefix = rowPrefix(schema.storedAs);
    this.derived =
      catalog.derived?.filter((index) =>
        schema.indexes.some(({ derivation }) => derivation === index.derivation),
      ) ?? NO_INDEXES;
  }

  get size(): number {
    return rowCountOf(this.writes, this.schema.storedAs) + this.added;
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
      this.hold({
        key,
        value,
        stored,
        encoded: shapeOf(stored) === schema.shape ? stored : encodeRow(value, schema.shape),
      });
    return value;
  }

  set(key: string, value: unknown): void {
    const row: HeldRow = { key, value, stored: this.stored(key), encoded: undefined };
    this.flush(row);
    this.hold(row);
  }

  /** Like {@link set}, for a row that is not held and that nobody changes afterwards. */
  replace(key: string, stored: string | undefined, value: unknown): void {
    this.flush({ key, value, stored, encoded: undefined });
  }

  delete(key: string): boolean {
    const stored = this.stored(key);
    this.write(key, stored, undefined);
    this.held.delete(key);
    return stored !== undefined;
  }

  /** @param mayDefer whether later records may delete the rows of a large table */
  clear(mayDefer: boolean): void {
    const isLarge = this.size > MAX_INLINE_ROWS;
    for (const [key] of pairsWith(this.writes, this.prefix)) {
      if (mayDefer && (isLarge || this.writes.bytes > MAX_INLINE_BYTES)) return this.detach();
      this.delete(key.slice(this.prefix.length));
    }
  }

  /** Makes an index show the changes that the handler has made in place. */
  refresh(index: CatalogIndex): void {
    if (this.held.size === 0) return;
    const watches = (this.watches ??= new Map<number, FieldWatch<HeldRow>>());
    if (!watches.has(index.id)) watches.set(index.id, new FieldWatch(index.fields, this.held.values()));
    watches.get(index.id)!.forEachChanged((row) => this.held.get(row.key) === row && this.flush(row));
  }

  /** A command's cursor sees the writes that are made between its steps. */
  cursor(from: string, to: string, reverse: boolean): Cursor {
    const fixed = this.readOnly ? this.writes.baseCursor(from, to, reverse) : undefined;
    // Clearing the table replaces the write set.
    return fixed ?? seekingCursor({ seek: (...bounds) => this.writes.seek(...bounds) }, from, to, reverse);
  }

  /** Replaces a stored row, with its index entries. It changes nothing if it throws. */
  write(key: string, old: string | undefined, stored: string | undefined): void {
    if (old === stored) return;
    const { indexes, derived = NO_INDEXES } = this.catalog;
    if (indexes.length + derived.length > 0) {
      const [before, after] = indexes.length > 0 ? [old && storedRow(old), stored && storedRow(stored)] : [];
      const values = indexes.map((index) => indexValues(index, after));
      const derivedValues = this.derived.map((index) => this.derivedValues(index, stored));
      indexes.forEach((index, at) => this.reindex(index, key, indexedValues(index, before), values[at]));
      for (const index of derived) {
        const at = this.derived.indexOf(index);
        if (at < 0 && stored !== undefined) this.writes.set(pendingPrefix(index) + key, '');
        else if (setEntry(this.writes, index, key, derivedValues[at])) this.claim(index, derivedValues[at]);
      }
    }
    this.writes.set(this.prefix + key, stored, old ?? null);
    this.added += Number(old === undefined) - Number(stored === undefined);
  }

  reindex(index: CatalogIndex, key: string, old: string | undefined, values: string | undefined): void {
    if (old === values) return;
    const prefix = indexPrefix(index.id);
    if (old !== undefined) this.writes.set(prefix + old + key, undefined);
    if (values === undefined) return;
    // A complete index lacks this entry. A value that is free now needs no check later: another row that takes it finds
    // this one.
    const isComplete = index.backfill === undefined;
    if (!isComplete || (index.unique && firstWith(this.writes, prefix + values) !== undefined))
      this.claim(index, values);
    this.writes.set(prefix + values + key, '', isComplete ? null : undefined);
  }

  /** Brings a row's entry in a derived index up to date, and returns its values. @throws what a migration throws */
  derive(index: DerivedIndex, key: string): string | undefined {
    const values = this.derivedValues(index, this.writes.get(this.prefix + key));
    setEntry(this.writes, index, key, values);
    return values;
  }

  /** Makes {@link checkClaims} test a row against the unique indexes that are derived for shapes up to this one. */
  claimDerived(key: string, shape: number): void {
    for (const index of this.derived) if (index.since <= shape) this.claim(index, this.derive(index, key));
  }

  /** Derives the entries of the pending rows. In a query, that lasts only as long as its transaction. */
  catchUp(index: DerivedIndex): Lag {
    const { writes } = this;
    let lag = (this.lags ??= new Map()).get(index) as Lag | undefined;
    if (lag !== undefined) return lag;
    this.lags.set(index, (lag = { isBehind: false, failure: undefined }));
    writes.get(presenceKey(index));
    const prefix = pendingPrefix(index);
    const maxBytes = writes.bytes + MAX_INLINE_BYTES;
    let rows = 0;
    for (const [pending] of pairsWith(writes, prefix)) {
      if ((lag.isBehind = ++rows > MAX_INLINE_ROWS || writes.bytes > maxBytes)) break;
      const key = pending.slice(prefix.length);
      try {
        inRow(key, () => this.derive(index, key));
      } catch (error) {
        lag.failure ??= (error as Error).message;
      }
    }
    return lag;
  }

  /**
   * Writes the rows that have changed.
   * @throws Error for a row that cannot be stored, or violates a unique index
   */
  close(): void {
    this.held.forEach((row) => typeof row.value === 'object' && this.flush(row));
    this.storeSize();
    this.checkClaims();
  }

  /** @throws Error if a value that was added since the last check is not unique */
  checkClaims(): void {
    const { writes, schema } = this;
    for (const [index, prefix] of this.claims.splice(0)) {
      const { fields, backfill } = index;
      const derived = this.derived.find((each) => each === index);
      const isBehind = derived !== undefined && this.catchUp(derived).isBehind;
      // While an index is stuck, commands have to be able to repair its rows.
      if (backfill === undefined ? isBehind : backfill.error === undefined) this.incompleteIndex ??= index;
      // An index that is behind may have outdated entries.
      if (isBehind) continue;
      const first = firstWith(writes, prefix);
      const second = first && writes.seek(successor(first[0]), prefixEnd(prefix));
      if (second === undefined) continue;
      const keys = [first!, second].map(([entry]) => JSON.stringify(decodeKey(entry.slice(prefix.length))));
      const message = `the rows ${keys.join(' and ')} of ${schema.name} have the same ${fields.join(' and ')}, which must be unique`;
      throw Object.assign(new Error(message), { table: schema.name, unique: fields });
    }
  }

  private claim(index: CatalogIndex, values: string | undefined): void {
    if (index.unique && values !== undefined) this.claims.push([index, indexPrefix(index.id) + values]);
  }

  private derivedValues(index: DerivedIndex, stored: string | undefined): string | undefined {
    return stored === undefined ? undefined : indexValues(index, decodeRow(this.schema, stored, index.since));
  }

  private storeSize(): void {
    if (this.added !== 0) this.writes.put(Prefix.rowCount + this.schema.storedAs, `${this.size}`);
    this.added = 0;
  }

  /** From here on the transaction sees an empty table. */
  private detach(): void {
    this.storeSize();
    this.writes = new WriteSet(EMPTY);
    this.isCleared = true;
    this.held.clear();
    this.claims.length = 0;
    this.lags = this.watches = undefined;
  }

  private hold(row: HeldRow): void {
    this.held.set(row.key, row);
    this.watches?.forEach((watch) => watch.add(row));
  }

  private flush(row: HeldRow): void {
    const { schema, catalog } = this;
    const encoded = encodeRow(row.value, schema.shape);
    if (encoded === row.encoded) return;
    const stored = catalog.shape === schema.shape ? encoded : downgradeRow(schema, encoded, catalog.shape);
    this.write(row.key, row.stored, stored);
    row.stored = stored;
    row.encoded = encoded;
    // Update all watches: one that has not seen this state would miss a change back to the previous one.
    this.watches?.forEach((watch) => watch.note(row));
  }
}

/**
 * A row from before the index may have a field that cannot be a key. It has no entry, and a command must be able to
 * repair it.
 */
function indexedValues(index: CatalogIndex, row: unknown): string | undefined {
  return attempt(() => indexValues(index, row));
}
