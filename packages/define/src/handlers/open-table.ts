import { pairsWith, seekingCursor, type Cursor } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import type { CatalogIndex, CatalogTable } from '../definition/catalog.js';
import { addDefaults, lacksDefault } from '../definition/defaults.js';
import { refuseHidden } from '../definition/index-values.js';
import type { DeclaredIndex, TableSchema } from '../definition/table-schema.js';
import { checkRequired } from './field-changes.js';
import { FieldWatch } from './field-watch.js';
import { checkKey, faultOf, readRow, withDefaults } from './fitting.js';
import { ForeignFields } from './foreign-fields.js';
import { titleOf, type HeldRow, type Indexed } from './held-rows.js';
import { faultyFieldsOf, olderFaults } from './older-faults.js';
import { RowObjects } from './row-objects.js';
import { TemporaryError, decodeRow, downgradeRow, encodeRow, shapeOf, storedRow } from './rows.js';
import { MAX_INLINE_BYTES, MAX_INLINE_ROWS, StoredTable } from './stored-table.js';
import { doubtfulKeys } from './unfit-rows.js';

/** Checking this many rows takes about as long as finding out which rows need a check. */
const ROWS_CHECKED_ANYWAY = 2;

type MayKeep = (path: readonly string[]) => boolean;

/** A table as a handler uses it: its rows are objects, which a command may change in place. Keys are encoded. */
export class OpenTable extends StoredTable {
  private checkedRows = 0;
  /** Undefined if every row that is read has to be checked. */
  private doubtful: ReadonlySet<string> | undefined;
  private readonly held = new Map<string, HeldRow>();
  /** A watch for each index that was read, by index id. */
  private watches: Map<number, FieldWatch<HeldRow>> | undefined;

  constructor(
    schema: TableSchema,
    catalog: CatalogTable,
    writes: WriteSet,
    private readonly readOnly: boolean,
    private readonly objects = new RowObjects(),
    private readonly foreign = new ForeignFields(),
  ) {
    super(schema, catalog, writes);
  }

  get rows(): Iterable<HeldRow> {
    return this.held.values();
  }

  stored(key: string): string | undefined {
    return this.held.get(key)?.stored ?? this.writes.get(this.prefix + key);
  }

  get(key: string, stored = this.stored(key)): unknown {
    const { schema } = this;
    if (stored === undefined) return undefined;
    if (this.readOnly) return this.admit(key, stored, readRow(schema, stored));
    const known = this.held.get(key);
    if (known?.given !== undefined) {
      this.save(known);
      this.objects.separate(known);
      this.watch(known);
    }
    if (known !== undefined) return known.value;
    const isCurrent = shapeOf(stored) === schema.shape;
    // A migrated row is encoded and parsed again, because `up` may put the same object into every row.
    const row = this.rowOf(
      key,
      stored,
      isCurrent ? stored : encodeRow(decodeRow(schema, stored), schema.shape),
    );
    let isCopied = false;
    const value = storedRow(row.encoded, () => (isCopied = true));
    // The entries are those of the stored row, which may lack defaults.
    if (isCurrent) row.indexed = this.indexedOf(value);
    if (addDefaults(schema.fit?.defaults, value) || isCopied) row.encoded = encodeRow(value, schema.shape);
    this.admit(key, stored, value);
    this.foreign.note(schema, stored);
    this.held.set(key, row);
    row.value = value;
    this.objects.read(row);
    this.watch(row);
    return value;
  }

  /** Whether reading this row has to include a check against an unproven schema. */
  mayBeUnfit(key: string): boolean {
    if (!this.isUnproven) return false;
    if (this.checkedRows++ === ROWS_CHECKED_ANYWAY) this.doubtful = doubtfulKeys(this.writes, this.scan);
    return this.doubtful?.has(key) !== false;
  }

  set(key: string, value: unknown): void {
    const row = this.held.get(key) ?? this.rowOf(key, this.stored(key), '');
    this.store(row, encodeRow(value, this.schema.shape), value);
    this.held.set(key, row);
    this.objects.give(row, value);
    this.watch(row);
  }

  /**
   * Like {@link set}, for a row that is not held and that nobody changes afterwards.
   * @param mayKeep whether the row may have a new unknown field at this path
   */
  replace(key: string, stored: string | undefined, value: unknown, mayKeep?: MayKeep): void {
    const row = this.rowOf(key, stored, '');
    this.store(row, encodeRow(value, this.schema.shape), (row.value = value));
    this.validate(row, mayKeep);
  }

  delete(key: string): boolean {
    const stored = this.stored(key);
    this.write(key, stored, undefined, this.held.get(key)?.indexed);
    this.release(key);
    return stored !== undefined;
  }

  /** Later records delete the rows of a large table. */
  clear(): void {
    const isLarge = this.size > MAX_INLINE_ROWS;
    for (const [key] of pairsWith(this.writes, this.prefix)) {
      if (isLarge || this.writes.bytes > MAX_INLINE_BYTES) return this.detach();
      this.delete(key.slice(this.prefix.length));
    }
  }

  /** Makes an index show the changes that the handler has made in place. */
  refresh({ id }: CatalogIndex, declared: DeclaredIndex): void {
    const { held } = this;
    if (held.size === 0) return;
    const watches = (this.watches ??= new Map<number, FieldWatch<HeldRow>>());
    if (!watches.has(id)) watches.set(id, new FieldWatch(declared, held.values()));
    watches.get(id)!.forEachChanged((row) => row.value !== undefined && this.save(row));
  }

  /** A command's cursor sees the writes that are made between its steps. */
  cursor(from: string, to: string, reverse: boolean): Cursor {
    const fixed = this.readOnly ? this.writes.baseCursor(from, to, reverse) : undefined;
    // Clearing the table replaces the write set.
    return fixed ?? seekingCursor({ seek: (...bounds) => this.writes.seek(...bounds) }, from, to, reverse);
  }

  /**
   * Writes the rows that have changed.
   * @throws Error for a row that cannot be stored, does not fit the schema, or violates a unique index
   */
  override close(): void {
    for (const row of this.held.values()) {
      if (typeof row.value === 'object') this.save(row);
      this.validate(row);
    }
    super.close();
  }

  protected override detach(): void {
    super.detach();
    for (const key of this.held.keys()) this.release(key);
    this.watches = undefined;
  }

  protected override rewritten(key: string, stored: string, indexed: Indexed): void {
    const row = this.held.get(key);
    if (row !== undefined) Object.assign(row, { stored, indexed });
  }

  /** Returns the row. @throws TemporaryError if this code's schema is unproven, and has made the row unfit */
  private admit(key: string, stored: string, row: unknown): unknown {
    if (!this.mayBeUnfit(key)) return row;
    const { schema } = this;
    const rename = this.renameIn(stored);
    const fault = rename ?? faultOf(schema, key, stored, row);
    if (fault === undefined) return row;
    const isOlder = olderFaults(this.writes, schema, this.catalog, this.scan);
    if (rename === undefined && isOlder(key, faultyFieldsOf(schema, key, stored, fault))) return row;
    throw new TemporaryError(
      `${titleOf({ table: schema.name, key, value: row })} does not fit this node's new schema: ${fault}`,
    );
  }

  private rowOf(key: string, stored: string | undefined, encoded: string): HeldRow {
    const table = this.schema.name;
    return {
      table,
      key,
      value: undefined,
      original: stored,
      stored,
      encoded,
      indexed: undefined,
      given: undefined,
      isWritten: false,
    };
  }

  private release(key: string): void {
    const row = this.held.get(key);
    if (row !== undefined) row.value = row.given = undefined;
    this.held.delete(key);
  }

  /** Tells all watches that a row is stored. One that has not seen this state would miss a change back to the previous one. */
  private watch(row: HeldRow): void {
    this.watches?.forEach((watch) => watch.add(row));
  }

  /** Stores what the handler has changed in place. */
  private save(row: HeldRow): void {
    const encoded = encodeRow(row.value, this.schema.shape);
    if (encoded === row.encoded) return;
    this.store(row, encoded, row.value);
    this.watch(row);
  }

  private store(row: HeldRow, encoded: string, value: unknown): void {
    const { schema, catalog } = this;
    const isCurrent = catalog.shape === schema.shape;
    // A JSON Schema accepts a row without its defaults, but an index needs them.
    const isComplete = !lacksDefault(schema.fit?.defaults, value);
    const complete = isComplete ? encoded : withDefaults(this.declaredSchema, encoded, schema.shape);
    const stored = isCurrent ? complete : downgradeRow(schema, complete, catalog.shape);
    row.indexed = this.write(
      row.key,
      row.stored,
      stored,
      row.indexed,
      isCurrent && isComplete ? value : undefined,
    );
    row.stored = stored;
    row.encoded = encoded;
    row.isWritten = true;
  }

  /** A row may be incomplete in the middle of a command, so this runs at its end. */
  private validate(row: HeldRow, mayKeep: MayKeep = (path) => this.foreign.has(path)): void {
    if (!row.isWritten) return;
    let before: unknown;
    try {
      this.schema.check?.(
        row.value,
        () => (before ??= row.original && decodeRow(this.schema, row.original)),
        mayKeep,
      );
      checkKey(this.schema, row.key, row.value);
      for (const index of this.schema.indexes) refuseHidden(index, row.value);
    } catch (cause) {
      throw new TypeError(`${titleOf(row)} is invalid: ${(cause as Error).message}`, { cause });
    }
    if (this.isUnproven && this.scan?.required) checkRequired(this.schema, this.scan.required, row.stored!);
  }
}
