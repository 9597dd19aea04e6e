import { attempt } from '@coterie/contract';
import { decodeKey } from '../storage/keys.js';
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
import { withRecordedDefaults } from '../definition/recorded-defaults.js';
import { isScan, isUnproven, scanOf, type PossibleRename, type Scan } from '../definition/scans.js';
import { isStored, type DeclaredIndex, type TableSchema } from '../definition/table-schema.js';
import { pendingPrefix, presenceKey, setEntry } from './derived-entries.js';
import { duplicateRows, markDuplicate, unmarkDuplicate } from './duplicates.js';
import { initialRenames, lostDefaultIn, renameIn, withAbandonedDefaults } from './field-changes.js';
import { faultOf, withDefaults } from './fitting.js';
import type { Indexed } from './held-rows.js';
import { describe } from './invocation.js';
import { decodeRow, encodeRow, inRow, shapeOf, storedRow, upgradeRow } from './rows.js';

/**
 * How much of clearing a table, or of deriving pending rows, a transaction does itself. Later records do
 * larger jobs.
 */
export const MAX_INLINE_ROWS = 1000;
export const MAX_INLINE_BYTES = 256 * 1024;
const NO_INDEXES: readonly DerivedIndex[] = [];
const NO_RENAMES: readonly PossibleRename[] = [];
const EMPTY: Keyspace = { get: () => undefined, seek: () => undefined, count: () => 0 };

/** What a derived index lacks. */
interface Lag {
  /** Whether too many rows are pending to derive them in this transaction. */
  isBehind: boolean;
  /** The first row whose entry cannot be derived, and why. */
  failure: string | undefined;
}

/** The stored rows of one table in one transaction, with their index entries. Keys and rows are encoded. */
export class StoredTable {
  /** The schema with which the stored rows are read. It differs from {@link declaredSchema} in recorded defaults. */
  readonly schema: TableSchema;
  readonly prefix: string;
  readonly isUnproven: boolean;
  /** Whether the table was cleared, so that {@link writes} is a separate write set. */
  isCleared = false;
  /** The derived indexes whose entries this code can compute. */
  readonly derived: readonly DerivedIndex[];
  /** The scan for this code's schema. */
  readonly scan: Scan | undefined;
  /** A unique index that cannot yet tell whether a value of this transaction is free. */
  incompleteIndex: CatalogIndex | undefined;
  /** The values that this transaction has added to unique indexes. */
  private readonly claims: (readonly [CatalogIndex, string])[] = [];
  private lags: Map<DerivedIndex, Lag> | undefined;
  private knownRenames: readonly PossibleRename[] | undefined;
  private added = 0;

  constructor(
    readonly declaredSchema: TableSchema,
    readonly catalog: CatalogTable,
    public writes: WriteSet,
  ) {
    const schema = (this.schema = withRecordedDefaults(declaredSchema, catalog));
    this.isUnproven = isUnproven(catalog, schema);
    this.prefix = rowPrefix(schema.storedAs);
    this.scan = scanOf(catalog, schema.fit?.digest);
    this.derived =
      catalog.derived?.filter((index) =>
        schema.indexes.some(({ derivation }) => derivation === index.derivation),
      ) ?? NO_INDEXES;
  }

  get size(): number {
    return rowCountOf(this.writes, this.schema.storedAs) + this.added;
  }

  get renames(): readonly PossibleRename[] {
    const { scan, schema } = this;
    if (!this.isUnproven) return NO_RENAMES;
    if (scan !== undefined) return scan.renames ?? NO_RENAMES;
    return (this.knownRenames ??= initialRenames(this.writes, this.catalog, schema));
  }

  /**
   * Says which value of the row handlers would miss if this code has renamed a field, or returns undefined.
   * @param changed returns the row as a repair would leave it
   */
  renameIn(stored: string, changed = (row: unknown) => row): string | undefined {
    const { renames, schema } = this;
    return renames.length === 0
      ? undefined
      : attempt(() =>
          renameIn(schema, renames, changed(withAbandonedDefaults(schema, this.catalog, stored))),
        );
  }

  /** Says which value the row would lose under an unproven schema that it fits, or returns undefined. */
  lossIn(stored: string): string | undefined {
    if (!this.isUnproven) return undefined;
    return this.renameIn(stored) ?? lostDefaultIn(this.schema, this.catalog, stored);
  }

  /** Returns why the stored row does not fit this code, or undefined if it does. */
  faultOf(key: string, stored: string): string | undefined {
    return this.lossIn(stored) ?? faultOf(this.schema, key, stored);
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
    const { scan, writes } = this;
    // A row has had its default all along, so it claims no value by storing it.
    if (old !== undefined && stored !== undefined && this.mayLackUniqueDefault) {
      this.storeDefaults(key, old);
      [old, before] = [writes.get(this.prefix + key), undefined];
    }
    const values = this.replaceStored(key, old, stored, before, value);
    for (const index of this.catalog.derived ?? NO_INDEXES) {
      if (!isScan(index)) continue;
      if (index !== scan && stored !== undefined) writes.set(pendingPrefix(index) + key, '');
      // This code writes only rows that fit its own schema.
      else if (index !== scan || scan.hasUnfit === true) setEntry(writes, index, key, undefined);
    }
    return values;
  }

  /** Stores the defaults that a row lacks. Returns why that is impossible, if it is. */
  storeDefaults(key: string, stored: string): string | undefined {
    // The default must not take the place of a value that is stored under the field's former name.
    const rename = this.renameIn(stored);
    if (rename !== undefined) return rename;
    const earlierClaims = this.claims.length;
    try {
      const complete = withDefaults(this.schema, stored, this.catalog.shape);
      if (complete !== stored) this.rewritten(key, complete, this.replaceStored(key, stored, complete));
    } catch (error) {
      return describe(error).message;
    }
    for (const [index, values] of this.claims.splice(earlierClaims))
      markDuplicate(this.writes, index, values);
    return undefined;
  }

  /** Stores the defaults of the pending rows. Returns undefined if an index now lists all rows under their defaults. */
  catchUpDefaults(): Lag | undefined {
    const { scan } = this;
    // A cleared table has only the rows of this transaction.
    if (this.isCleared) return undefined;
    if (scan?.unstored !== undefined)
      return { isBehind: false, failure: defaultsFailure(scan.unstored.key, scan.unstored.reason) };
    const lag = scan?.defaults === 'stored' ? this.catchUp(scan) : { isBehind: true, failure: undefined };
    if (!lag.isBehind && lag.failure === undefined) return undefined;
    return { ...lag, failure: lag.failure ?? scan?.backfill?.error };
  }

  /** Stores a row in the shape of the catalog. @throws what a migration throws */
  migrate(key: string, stored: string): void {
    const { shape } = this.catalog;
    const old = storedRow(stored);
    // A migration may change its argument.
    const before = this.indexedOf(old);
    const row = upgradeRow(this.schema, old, shapeOf(stored), shape);
    this.write(key, stored, encodeRow(row, shape), before, shape === this.schema.shape ? row : undefined);
    this.claimDerived(key, shape);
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
      if (index === this.scan) {
        // The mark stays until the scan has checked the row, and reported any fault.
        const stored = writes.get(this.prefix + key);
        const reason = stored && this.storeDefaults(key, stored);
        if (reason !== undefined) lag.failure ??= defaultsFailure(key, reason);
        continue;
      }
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
      const declared = derived ? this.declared(derived) : this.declarationOf(index);
      const lacksDefaults = declared?.hasDefault === true && this.catchUpDefaults() !== undefined;
      const isBehind = derived !== undefined && this.catchUp(derived).isBehind;
      // Code without the index does not rely on it, and the build reports a duplicate that such code writes. While an
      // index is stuck, commands have to be able to repair its rows.
      const isBuilding = declared !== undefined && backfill !== undefined && backfill.error === undefined;
      if (lacksDefaults || isBehind || isBuilding) this.incompleteIndex ??= index;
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
    this.isCleared = true;
    this.claims.length = 0;
    this.lags = undefined;
  }

  /** Called when a row has been stored again with its defaults. */
  protected rewritten(_key: string, _stored: string, _indexed: Indexed): void {}

  private get mayLackUniqueDefault(): boolean {
    const { scan, schema } = this;
    if (scan === undefined || (scan.defaults === 'stored' && !scan.hasPending && !scan.unstored))
      return false;
    return schema.indexes.some(({ unique, hasDefault }) => unique && hasDefault);
  }

  /** Like {@link write}, without telling the scans. */
  private replaceStored(
    key: string,
    old: string | undefined,
    stored: string | undefined,
    before?: Indexed,
    value?: unknown,
  ): Indexed {
    const { indexes, derived = NO_INDEXES } = this.catalog;
    if (indexes.length > 0) before ??= this.indexedOf(old && storedRow(old));
    const after = value ?? (indexes.length > 0 && stored && storedRow(stored));
    const values = indexes.map((index) => indexValues(index, after));
    const derivedValues = this.derived.map((index) =>
      indexValues(this.declared(index), value ?? (stored && this.derivedRow(index, stored))),
    );
    indexes.forEach((index, at) => this.reindex(index, key, before![at], values[at]));
    for (const index of derived) {
      if (isScan(index)) continue;
      const at = this.derived.indexOf(index);
      if (at < 0 && stored !== undefined) this.writes.set(pendingPrefix(index) + key, '');
      else if (!setEntry(this.writes, index, key, derivedValues[at]) || at < 0) continue;
      // A row whose entry was outstanding claims no value by keeping its own.
      else if (this.hasHad(index, old, derivedValues[at]))
        markDuplicate(this.writes, index, derivedValues[at]);
      else this.claim(index, derivedValues[at]);
    }
    this.writes.set(this.prefix + key, stored, old ?? null);
    this.added += Number(old === undefined) - Number(stored === undefined);
    return values;
  }

  private hasHad(index: DerivedIndex, old: string | undefined, values: string | undefined): boolean {
    if (old === undefined || !index.unique || (index.backfill === undefined && index.hasPending !== true))
      return false;
    return attempt(() => indexValues(this.declared(index), this.derivedRow(index, old))) === values;
  }

  /** Returns undefined if this code does not use the stored index. */
  private declarationOf({ signature }: CatalogIndex): DeclaredIndex | undefined {
    const { oldestShape } = this.catalog;
    return this.schema.indexes.find((index) => index.signature === signature && isStored(index, oldestShape));
  }

  private reindex(
    index: CatalogIndex,
    key: string,
    old: string | undefined,
    values: string | undefined,
  ): void {
    if (old === values) return;
    const prefix = indexPrefix(index.id);
    // A complete index has the old entry and lacks the new one, so neither is looked up.
    const isComplete = index.backfill === undefined;
    if (old !== undefined) {
      this.writes.set(prefix + old + key, undefined, isComplete ? '' : undefined);
      unmarkDuplicate(this.writes, index, old);
    }
    if (values === undefined) return;
    // A value that is free now needs no check later: another row that takes it finds this one. But a pending row may
    // have the value as its default.
    if (
      !isComplete ||
      (index.unique && (this.mayLackUniqueDefault || firstWith(this.writes, prefix + values) !== undefined))
    )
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

function defaultsFailure(key: string, reason: string): string {
  return `the defaults of the row ${JSON.stringify(decodeKey(key))} cannot be stored: ${reason}`;
}
