import { Prefix, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import type { Default } from './defaults.js';
import {
  isStored,
  storedIn,
  type DeclaredIndex,
  type IndexSchema,
  type TableSchema,
} from './table-schema.js';

/** The key of the revision up to which the derived indexes are maintained. Releases before 0.1.3 did not update it. */
const MAINTAINED_KEY = `${Prefix.catalog}r`;
/**
 * The stored shape of a table that is being cleared. No code has this shape, so a release that does not know of clearing
 * refuses the table instead of taking its rows for valid.
 */
const CLEARING_SHAPE = 1_000_000;
/** The fields of tables and scans that have another name in the stored format. */
const STORED_NAMES = {
  history: 'accepted',
  retired: 'excused',
  acceptedByOperator: 'waived',
  isUnproven: 'isOnTrial',
} as const;
const TO_STORED = new Map<string, string>(Object.entries(STORED_NAMES));
const FROM_STORED = new Map([...TO_STORED].map(([name, stored]) => [stored, name]));

/** A pass over all rows of a table. */
export interface Backfill {
  /** The encoded key at which the pass resumes. */
  cursor: string;
  /** The number of rows before `cursor`. Stored data may lack it. */
  rows?: number | undefined;
  /** Why the pass is stuck, and when it is retried. */
  error?: string;
  retryAt?: number;
  /**
   * A unique index must refuse duplicates also while its build is stuck at `cursor`. So the build first continues from
   * this key, skips the faulty rows, and then sets `isEnforced`.
   */
  ahead?: string;
  isEnforced?: boolean;
}

/**
 * An index that is computed from the rows as they are stored. Every node maintains it, whether its code
 * declares it or not.
 */
export interface CatalogIndex extends IndexSchema {
  readonly id: number;
  backfill?: Backfill;
}

/**
 * An index that only the code which declares it can compute. An index on fields that a migration changes is computed
 * through `up`, until no row has an earlier shape than `since`. An index with paths or null entries stays derived,
 * because that is part of the format.
 */
export interface DerivedIndex extends CatalogIndex {
  readonly since: number;
  readonly derivation: string;
  /** The id under which the auxiliary keys are stored: see `handlers/derived-entries.ts`. */
  readonly auxiliaryId: number;
  /** Whether rows were written by code that cannot compute this index's entries. */
  hasPending?: boolean;
}

/** The progress of clearing a table: see `ring/tables/clearing.ts`. */
export interface Clearing {
  /** Rows that are written after the `clear` are staged like the entries of an index with this id. */
  readonly stagingId: number;
  /** The encoded key from which staged rows have yet to be copied. Absent while the old rows are being deleted. */
  readonly copyCursor?: string;
}

/** The pass of `migrate` over the rows of the tables that it would change. */
export interface MigrationCheck {
  readonly ring: string;
  readonly shapes: readonly (readonly [table: string, shape: number])[];
  readonly began: number;
  ended?: number;
  checkedTables: number;
  cursor: string;
  growthBytes: number;
  readonly faults: string[];
}

/** The value of a default that is not stored in all rows yet: see `recorded-defaults.ts`. */
export interface RecordedDefault extends Default {
  /** The shape of the rows in which the field has this default. */
  readonly shape: number;
}

/** Which tables all members have declared: see `table-sets.ts`. */
export interface TableSets {
  /** The stored names of the tables that all members declared last. */
  readonly names: readonly string[];
  /** The tables that no member declared at that time. Any further table belongs to an unfinished rollout. */
  readonly removed?: readonly string[];
  /** The digests of the last such sets, the oldest first. */
  readonly history: readonly string[];
  /** The digests of the sets that an operator has accepted for the current rollout. */
  readonly acceptedByOperator?: readonly string[];
}

export interface CatalogTable {
  /** The `storedAs` of the table's schema. */
  readonly name: string;
  /** Rows are written in this shape, and none has an earlier one than `oldestShape`. */
  shape: number;
  oldestShape: number;
  indexes: CatalogIndex[];
  derived?: DerivedIndex[];
  /** Present while a migration runs. */
  backfill?: Backfill;
  clearing?: Clearing | undefined;
  /** The digests of the last schemas that all members have had, the oldest first: see `scans.ts`. */
  history?: string[];
  /** The digests of further schemas, and the signatures of indexes, whose faults keep no node from being ready. */
  retired?: string[];
  /** Like `retired`, for the faults that an operator has accepted. A rollback removes these entries. */
  acceptedByOperator?: string[];
  recordedDefaults?: RecordedDefault[];
  /** The signature of the `expires` that is in force. No row expires without it. */
  expiry?: string | undefined;
}

/** The replicated description of the tables. With it, nodes with different code keep the same rules. */
export interface Catalog {
  readonly tables: CatalogTable[];
  nextIndexId: number;
  /** The ids of indexes whose entries have yet to be deleted. */
  readonly dropped: number[];
  check?: MigrationCheck;
  tableSets?: TableSets;
}

type StoredTable = CatalogTable & { shapeAfterClearing?: number };

/** Reads the catalog. Omits the derived indexes if the stored rows were written without maintaining them. */
export function readCatalog(keyspace: Keyspace): Catalog {
  const catalog = parseCatalog(keyspace.get(Prefix.catalog));
  if (isOutdated(catalog, keyspace)) for (const table of catalog.tables) dropDerived(catalog, table);
  return catalog;
}

export function parseCatalog(text: string | undefined): Catalog {
  if (text === undefined) return { tables: [], nextIndexId: 0, dropped: [] };
  const stored = JSON.parse(text) as Catalog;
  const catalog = { ...stored, tables: stored.tables.map((table) => renamed(table, FROM_STORED)) };
  for (const table of catalog.tables as StoredTable[]) {
    table.shape = table.shapeAfterClearing ?? table.shape;
    delete table.shapeAfterClearing;
  }
  return catalog;
}

/** Stores and returns a changed copy of the catalog. */
export function alterCatalog(writes: WriteSet, change: (catalog: Catalog) => void): Catalog {
  const catalog = readCatalog(writes);
  change(catalog);
  const tables = catalog.tables.map((table): StoredTable => ({
    ...renamed(table, TO_STORED),
    ...(table.clearing && { shape: CLEARING_SHAPE, shapeAfterClearing: table.shape }),
  }));
  writes.put(Prefix.catalog, JSON.stringify({ ...catalog, tables }));
  if (hasDerived(catalog)) noteMaintained(writes);
  else if (writes.get(MAINTAINED_KEY) !== undefined) writes.put(MAINTAINED_KEY, undefined);
  return catalog;
}

function renamed(table: CatalogTable, names: ReadonlyMap<string, string>): CatalogTable {
  const copyOf = <T extends object>(part: T): T => {
    const copy: Record<string, unknown> = {};
    for (const name in part) copy[names.get(name) ?? name] = part[name];
    return copy as T;
  };
  return Object.assign(copyOf(table), table.derived && { derived: table.derived.map(copyOf) });
}

/** The index that serves a declaration. Undefined if the catalog does not have it yet. */
export function catalogIndexOf(table: CatalogTable, declared: DeclaredIndex): CatalogIndex | undefined {
  const stored = isStored(declared, table.oldestShape)
    ? table.indexes.find(({ signature }) => signature === declared.signature)
    : undefined;
  return stored ?? table.derived?.find(({ derivation }) => derivation === declared.derivation);
}

export function hasDerived({ tables }: Catalog): boolean {
  return tables.some(({ derived }) => derived !== undefined && derived.length > 0);
}

/** Marks the record of these writes as one that maintains the derived indexes. */
export function noteMaintained(writes: WriteSet): void {
  writes.put(MAINTAINED_KEY, `${revisionOf(writes) + 1}`);
}

/** Whether a record was committed without maintaining the derived indexes. */
export function isOutdated(catalog: Catalog, keyspace: Keyspace): boolean {
  return hasDerived(catalog) && revisionOf(keyspace) > Number(keyspace.get(MAINTAINED_KEY));
}

/** @param only the id of the one index to drop. Default: all derived indexes of the table. */
export function dropDerived({ dropped }: Catalog, table: CatalogTable, only?: number): void {
  if (table.derived === undefined) return;
  const gone = table.derived.filter(({ id }) => id === (only ?? id));
  dropped.push(...gone.flatMap(({ id, auxiliaryId }) => [auxiliaryId, id]));
  table.derived = table.derived.filter((index) => !gone.includes(index));
}

/** The schema of a table for which there is no code: its rows stay in the shapes in which they are stored. */
export function schemaOf({ name, shape, indexes }: CatalogTable): TableSchema {
  const declared = indexes.map((index) => ({ ...index, since: 0, derivation: '', nulls: 'omit' as const }));
  return { name, storedAs: name, shape, migrations: [], indexes: declared };
}

/** This code's tables, and those that only the catalog has. */
export function allSchemas(declared: readonly TableSchema[], { tables }: Catalog): TableSchema[] {
  return [...tables.filter(({ name }) => storedIn(declared, name) === undefined).map(schemaOf), ...declared];
}

export function rowCountOf(keyspace: Keyspace, table: string): number {
  return Number(keyspace.get(Prefix.rowCount + table) ?? 0);
}

/** The key prefix of a table's valid rows. */
export function validRowPrefix({ name, clearing }: Pick<CatalogTable, 'name' | 'clearing'>): string {
  return clearing === undefined ? rowPrefix(name) : indexPrefix(clearing.stagingId);
}

function revisionOf(keyspace: Keyspace): number {
  return (JSON.parse(keyspace.get(Prefix.head) ?? '{"revision":0}') as { revision: number }).revision;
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

/** The mark of a duplicate is this prefix and the values: see `handlers/duplicates.ts`. */
export function duplicatesPrefix(id: number): string {
  return `${Prefix.index}${id}!`;
}
