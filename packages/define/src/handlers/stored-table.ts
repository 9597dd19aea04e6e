import { attempt } from '@coterie/contract';
import { Prefix, firstWith, pairsWith, type Keyspace } from '../storage/keyspace.js';
import { WriteSet } from '../storage/write-set.js';
import {
  indexPrefix,
  rowCountOf,
  rowPrefix,
  type CatalogIndex,
  type CatalogTable,
  type DerivedIndex,
} from '../definition/catalog.js';
import { indexValues, mustBeUnique, refuseHidden } from '../definition/index-values.js';
import type { DeclaredIndex, TableSchema } from '../definition/table-schema.js';
import { pendingPrefix, presenceKey, setEntry } from './derived-entries.js';
import { duplicateRows, markDuplicate, unmarkDuplicate } from './duplicates.js';
import type { Indexed } from './held-rows.js';
import { decodeRow, inRow, storedRow } from './rows.js';

/**
 * How much of clearing a table, or of deriving pending rows, a transaction does itself. Later records do
 * larger jobs.
 */
export const MAX_INLINE_ROWS = 1000;
export const MAX_INLINE_BYTES = 256 * 1024;
const NO_INDEXES: readonly DerivedIndex[] = [];
const EMPTY: Keyspace = { get: () => undefined, seek: () => undefined };

/** What a derived index lacks. */
interface Lag {
  /** Whether too many rows are pending to derive them in this transaction. */
  isBehind: boolean;
  /** The first row whose entry cannot be derived, and why. */
  failure: string | undefined;
}

/** The stored rows of one table in one transaction, with their index entries. Keys and rows are encoded. */
export class StoredTable {
  readonly prefix: string;
  /** The derived indexes whose entries this code can compute. */
  readonly derived: readonly DerivedIndex[];
  /** A unique index that cannot yet tell whether a value of this transaction is free. */
  incompleteIndex: CatalogIndex | undefined;
  /** The values that this transaction has added to unique indexes. */
  private readonly claims: (readonly [CatalogIndex, string])[] = [];
  private lags: Map<DerivedIndex, Lag> | undefined;
  private added = 0;

  constructor(
    readonly schema: TableSchema,
    readonly catalog: CatalogTable,
    public writes: WriteSet,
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

  /**
   * Replaces a stored row, with its index entries, and returns its indexed values. It changes nothing if it throws.
   * @param before the indexed values of `old`, if the caller knows them
   * @param value the row that `stored` encodes, if the caller has it in this code's shape
   */
  write(
    key: string,
    old: string | undefined,
    stored: string | undefined,
    before?: Indexed,
    value?: unknown,
  ): Indexed | undefined {
    if (old === stored) return before;
    const { indexes, derived = NO_INDEXES } = this.catalog;
    if (indexes.length > 0) before ??= this.indexedOf(old && storedRow(old));
    const after = value ?? (indexes.length > 0 && stored && storedRow(stored));
    const values = indexes.map((index) => indexValues(index, after));
    const derivedValues = this.derived.map((index) =>
      indexValues(this.declared(index), value ?? (stored && this.derivedRow(index, stored))),
    );
    indexes.forEach((index, at) => this.reindex(index, key, before![at], values[at]));
    for (const index of derived) {
      const at = this.derived.indexOf(index);
      if (at < 0 && stored !== undefined) this.writes.set(pendingPrefix(index) + key, '');
      else if (setEntry(this.writes, index, key, derivedValues[at])) this.claim(index, derivedValues[at]);
    }
    this.writes.set(this.prefix + key, stored, old ?? null);
    this.added += Number(old === undefined) - Number(stored === undefined);
    return values;
  }

  /** Adds a row to an index that is being built. @throws TypeError if the row does not fit the index */
  build(index: CatalogIndex, key: string, stored: string): void {
    const row = storedRow(stored);
    const declared = this.schema.indexes.find(({ signature }) => signature === index.signature);
    if (declared !== undefined) refuseHidden(declared, row);
    const values = indexValues(index, row);
    if (values !== undefined) this.writes.set(indexPrefix(index.id) + values + key, '');
    markDuplicate(this.writes, index, values);
  }

  /**
   * Brings a row's entry in a derived index up to date, and returns its values.
   * @param isBuild whether the index is being built
   * @throws what a migration throws
   */
  derive(index: DerivedIndex, key: string, isBuild = false): string | undefined {
    const stored = this.writes.get(this.prefix + key);
    const row = stored && this.derivedRow(index, stored);
    if (isBuild) refuseHidden(this.declared(index), row);
    const values = indexValues(this.declared(index), row);
    if (setEntry(this.writes, index, key, values)) markDuplicate(this.writes, index, values);
    return values;
  }

  /** Makes {@link checkClaims} test a row against the unique indexes that the migrations up to this shape change. */
  claimDerived(key: string, shape: number): void {
    for (const index of this.derived)
      if (index.since > this.catalog.oldestShape && index.since <= shape)
        this.claim(index, this.derive(index, key));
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

  /** @throws Error if a row violates a unique index */
  close(): void {
    this.storeSize();
    this.checkClaims();
  }

  /** @throws Error if a value that was added since the last check is not unique */
  checkClaims(): void {
    const { writes, schema } = this;
    for (const [index, values] of this.claims.splice(0)) {
      const { fields, backfill } = index;
      const derived = this.derived.find((each) => each === index);
      const isBehind = derived !== undefined && this.catchUp(derived).isBehind;
      // While an index is stuck, commands have to be able to repair its rows.
      if (backfill === undefined ? isBehind : backfill.error === undefined) this.incompleteIndex ??= index;
      // An index that is behind may have outdated entries.
      if (isBehind) continue;
      const rows = duplicateRows(writes, index, values);
      if (rows === undefined) continue;
      const message = `the rows ${rows} of ${schema.name} have the same ${fields.join(' and ')}, which must be unique`;
      throw Object.assign(new Error(message), { table: schema.name, unique: fields });
    }
  }

  /**
   * A row from before an index may have a field that cannot be a key. It has no entry, and a command must be able to
   * repair it.
   */
  protected indexedOf(row: unknown): Indexed {
    return this.catalog.indexes.map((index) => attempt(() => indexValues(index, row)));
  }

  /** From here on the transaction sees an empty table. */
  protected detach(): void {
    this.storeSize();
    this.writes = new WriteSet(EMPTY);
    this.claims.length = 0;
    this.lags = undefined;
  }

  private reindex(
    index: CatalogIndex,
    key: string,
    old: string | undefined,
    values: string | undefined,
  ): void {
    if (old === values) return;
    const prefix = indexPrefix(index.id);
    if (old !== undefined) {
      this.writes.set(prefix + old + key, undefined);
      unmarkDuplicate(this.writes, index, old);
    }
    if (values === undefined) return;
    // A complete index lacks this entry. A value that is free now needs no check later: another row that takes it finds
    // this one.
    const isComplete = index.backfill === undefined;
    if (!isComplete || (index.unique && firstWith(this.writes, prefix + values) !== undefined))
      this.claim(index, values);
    this.writes.set(prefix + values + key, '', isComplete ? null : undefined);
  }

  private claim(index: CatalogIndex, values: string | undefined): void {
    if (mustBeUnique(index, values)) this.claims.push([index, values]);
  }

  private declared(index: DerivedIndex): DeclaredIndex {
    return this.schema.indexes.find(({ derivation }) => derivation === index.derivation)!;
  }

  private derivedRow(index: DerivedIndex, stored: string): unknown {
    return decodeRow(this.schema, stored, index.since);
  }

  private storeSize(): void {
    if (this.added !== 0) this.writes.put(Prefix.rowCount + this.schema.storedAs, `${this.size}`);
    this.added = 0;
  }
}
