import { pairsWith, seekingCursor, type Cursor } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import type { CatalogIndex, CatalogTable } from '../definition/catalog.js';
import { refuseHidden } from '../definition/index-values.js';
import type { DeclaredIndex, TableSchema } from '../definition/table-schema.js';
import { FieldWatch } from './field-watch.js';
import { partsOf, titleOf, type Handle, type HeldRow } from './held-rows.js';
import { decodeRow, downgradeRow, encodeRow, shapeOf, storedRow } from './rows.js';
import { MAX_INLINE_BYTES, MAX_INLINE_ROWS, StoredTable } from './stored-table.js';

/** A table as a handler uses it: its rows are objects, which a command may change in place. Keys are encoded. */
export class OpenTable extends StoredTable {
  /** Whether the table was cleared, so that {@link writes} is a separate write set. */
  isCleared = false;
  private readonly held = new Map<string, HeldRow>();
  /** The rows that were read and then replaced. The handler may have changed them in place before that. */
  private readonly replaced: HeldRow[] = [];
  /** A watch for each index that was read, by index id. */
  private watches: Map<number, FieldWatch<Handle>> | undefined;

  constructor(
    schema: TableSchema,
    catalog: CatalogTable,
    writes: WriteSet,
    private readonly readOnly: boolean,
  ) {
    super(schema, catalog, writes);
  }

  get rows(): Iterable<HeldRow> {
    return [...this.held.values(), ...this.replaced];
  }

  stored(key: string): string | undefined {
    return this.held.get(key)?.stored ?? this.writes.get(this.prefix + key);
  }

  get(key: string, stored = this.stored(key)): unknown {
    const { schema } = this;
    if (stored === undefined) return undefined;
    if (this.readOnly) return decodeRow(schema, stored);
    const known = this.held.get(key);
    if (known !== undefined) {
      const { handles, given } = known;
      if (given !== undefined) this.save(handles[0]!);
      const last = handles.at(-1)!;
      const isCopy = given === undefined || (handles.length > 1 && last.encoded === known.encoded);
      return isCopy ? last.value : this.addHandle(known, storedRow(known.encoded));
    }
    const isCurrent = shapeOf(stored) === schema.shape;
    // A migrated row is encoded and parsed again, because `up` may put the same object into every row.
    const row = this.rowOf(
      key,
      stored,
      isCurrent ? stored : encodeRow(decodeRow(schema, stored), schema.shape),
    );
    let isCopied = false;
    const value = storedRow(row.encoded, () => (isCopied = true));
    if (isCopied) row.encoded = encodeRow(value, schema.shape);
    if (isCurrent) row.indexed = this.indexedOf(value);
    this.held.set(key, row);
    return this.addHandle(row, value);
  }

  set(key: string, value: unknown): void {
    const row = this.rowOf(key, this.stored(key), '');
    const old = this.held.get(key);
    row.indexed = old?.indexed;
    this.store(row, encodeRow(value, this.schema.shape), value);
    if (old !== undefined && old.given === undefined) this.replaced.push(old);
    if (typeof value === 'object') row.given = { parts: partsOf(value), encoded: row.encoded };
    this.held.set(key, row);
    this.addHandle(row, value);
  }

  /** Like {@link set}, for a row that is not held and that nobody changes afterwards. */
  replace(key: string, stored: string | undefined, value: unknown): void {
    const row = this.rowOf(key, stored, '');
    this.store(row, encodeRow(value, this.schema.shape), value);
    this.validate(row);
  }

  delete(key: string): boolean {
    const stored = this.stored(key);
    this.write(key, stored, undefined, this.held.get(key)?.indexed);
    this.held.delete(key);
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
    const watches = (this.watches ??= new Map<number, FieldWatch<Handle>>());
    if (!watches.has(id))
      watches.set(
        id,
        new FieldWatch(
          declared,
          [...held.values()].flatMap(({ handles }) => handles),
        ),
      );
    watches.get(id)!.forEachChanged((handle) => held.get(handle.row.key) === handle.row && this.save(handle));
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
      for (const handle of row.handles) if (typeof handle.value === 'object') this.save(handle);
      this.validate(row);
    }
    super.close();
  }

  protected override detach(): void {
    super.detach();
    this.isCleared = true;
    this.held.clear();
    this.watches = undefined;
  }

  private rowOf(key: string, stored: string | undefined, encoded: string): HeldRow {
    const table = this.schema.name;
    return {
      table,
      key,
      original: (this.held.get(key) ?? { original: stored }).original,
      stored,
      encoded,
      indexed: undefined,
      handles: [],
      given: undefined,
      written: undefined,
    };
  }

  private addHandle(row: HeldRow, value: unknown): unknown {
    const handle = { row, value, encoded: row.encoded };
    row.handles.push(handle);
    this.watches?.forEach((watch) => watch.add(handle));
    return value;
  }

  /** Stores what the handler has changed in place. */
  private save(handle: Handle): void {
    const { row, value } = handle;
    const encoded = encodeRow(value, this.schema.shape);
    if (encoded === handle.encoded) return;
    if (handle.encoded !== row.encoded)
      throw new TypeError(
        `${titleOf(row)} was changed both in the object that was passed to "set" and in its copy from "get": change only one of them, or pass a copy to "set"`,
      );
    this.store(row, encoded, value);
    handle.encoded = encoded;
    // Update all watches: one that has not seen this state would miss a change back to the previous one.
    this.watches?.forEach((watch) => watch.note(handle));
  }

  private store(row: HeldRow, encoded: string, value: unknown): void {
    const { schema, catalog } = this;
    const isCurrent = catalog.shape === schema.shape;
    const stored = isCurrent ? encoded : downgradeRow(schema, encoded, catalog.shape);
    row.indexed = this.write(row.key, row.stored, stored, row.indexed, isCurrent ? value : undefined);
    row.stored = stored;
    row.encoded = encoded;
    row.written = value;
  }

  /** A row may be incomplete in the middle of a command, so this runs at its end. */
  private validate(row: HeldRow): void {
    if (row.written === undefined) return;
    let before: unknown;
    try {
      this.schema.check?.(
        row.written,
        () => (before ??= row.original && decodeRow(this.schema, row.original)),
      );
      for (const index of this.schema.indexes) refuseHidden(index, row.written);
    } catch (cause) {
      throw new TypeError(`${titleOf(row)} is invalid: ${(cause as Error).message}`, { cause });
    }
  }
}
