import { isDeepStrictEqual } from 'node:util';
import { dropDerived, named, rowPrefix, type Catalog, type CatalogTable } from '../../definition/catalog.js';
import { outlineOf, requirementsOf } from '../../definition/outline.js';
import {
  abandonedDefaults,
  defaultsToRecord,
  withRecordedDefaults,
} from '../../definition/recorded-defaults.js';
import {
  NO_SCHEMA,
  SCAN_SIGNATURE,
  digestOf,
  historyWith,
  isScan,
  isUnproven,
  scanOf,
  type Requirement,
  type Scan,
} from '../../definition/scans.js';
import type { TableSchema } from '../../definition/table-schema.js';
import { presenceKey } from '../../handlers/derived-entries.js';
import { initialRenames, storedOutline } from '../../handlers/field-changes.js';
import { hasEntries, hasNewFaults, hasOlderFaults, isListedFor } from '../../handlers/unfit-rows.js';
import { firstWith, type Keyspace } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import type { Peers } from '../peers.js';

/** Changes a copy of a table's entry in the catalog. */
export type TableChange = (table: CatalogTable, writes: WriteSet, catalog: Catalog) => void;

/** The next change of the table's scans, or of its history of schemas. Returns undefined if none is needed. */
export function nextScanChange(
  keyspace: Keyspace,
  schema: TableSchema,
  table: CatalogTable,
  peers: Peers,
): TableChange | undefined {
  const digest = digestOf(schema);
  const scan = scanOf(table, digest);
  const digests = digestsOf(table, peers);
  const isEverywhere = digests.every((each) => each === digest);
  return (
    (scan === undefined ? addScan(schema, table) : review(keyspace, scan)) ??
    (scan && noteRequired(scan, requiredByMembers(keyspace, schema, table, peers))) ??
    (isEverywhere ? prove(keyspace, table, digest) : undefined) ??
    endAcceptance(table, digest, peers) ??
    (scan && storeDefaults(schema, table, scan, peers)) ??
    (isEverywhere && table.history?.at(-1) === digest ? recordDefaults(schema, table, scan) : undefined) ??
    dropScan(table, [digest, table.history?.at(-1), ...digests])
  );
}

/** The fields that an unproven schema has removed although members still require them. */
export function requiredByMembers(
  keyspace: Keyspace,
  schema: TableSchema,
  table: CatalogTable,
  peers: Peers,
): Requirement[] {
  if (!isUnproven(table, schema)) return [];
  return [...new Set(digestsOf(table, peers))].sort().flatMap((digest) => {
    const other = digest === digestOf(schema) ? undefined : storedOutline(keyspace, scanOf(table, digest));
    return other === undefined ? [] : requirementsOf(other, outlineOf(schema));
  });
}

/** A migration is expected to restore the fields that it has removed, and each write checks that it does. */
export function withoutMigration(required: readonly Requirement[], { shape }: TableSchema): Requirement[] {
  return required.filter((each) => each.shape === shape);
}

function digestsOf({ name }: CatalogTable, { codes }: Peers): string[] {
  return codes.flatMap(({ tables }) => named(tables, name)?.digest ?? []);
}

function addScan(schema: TableSchema, current: CatalogTable): TableChange | undefined {
  const { fit } = schema;
  if (fit === undefined) return undefined;
  return (table, writes, catalog) => {
    const renames = isUnproven(current, schema) ? initialRenames(writes, current, schema) : undefined;
    const mayLose = renames && renames.length + abandonedDefaults(schema, current).length > 0;
    const scan: Scan = {
      ...{ fields: [], unique: false, signature: SCAN_SIGNATURE, since: 0, derivation: fit.digest },
      ...{ id: catalog.nextIndexId++, auxiliaryId: catalog.nextIndexId++ },
      ...(isUnproven(current, schema) && { isUnproven: true }),
      ...(mayLose && { renames }),
      ...(hasIndexedDefault(schema) && storing(schema, table)),
    };
    beginPass(writes, table, scan);
    (table.derived ??= []).push(scan);
    writes.set(presenceKey(scan), JSON.stringify(outlineOf(schema)));
  };
}

/** Notices that listed rows have been repaired. Only another pass can tell whether the unlisted ones have been too. */
function review(keyspace: Keyspace, scan: Scan): TableChange | undefined {
  const own = (table: CatalogTable): Scan => scanOf(table, scan.derivation)!;
  const { unlisted, unlistedOlder, unstored, backfill } = scan;
  // An operator has accepted the loss of values, so the rows that were listed for it may fit after all.
  if (scan.renames !== undefined && scan.isUnproven !== true)
    return (table, writes) => (delete own(table).renames, beginPass(writes, table, own(table)));
  const needsPass =
    (unlisted && !hasNewFaults(keyspace, scan)) ||
    (unlistedOlder && !hasOlderFaults(keyspace, scan)) ||
    (unstored && !isListedFor(keyspace, scan, unstored.key, unstored.reason));
  if (needsPass) return backfill ? undefined : (table, writes) => beginPass(writes, table, own(table));
  if (scan.hasUnfit !== true || hasEntries(keyspace, scan)) return undefined;
  return (table) => void (delete own(table).hasUnfit, delete own(table).faultyFields);
}

function noteRequired(scan: Scan, required: Requirement[]): TableChange | undefined {
  if (isDeepStrictEqual(scan.required ?? [], required)) return undefined;
  return (table) => {
    const copy = Object.assign(scanOf(table, scan.derivation)!, { required }) as Scan;
    if (required.length === 0) delete copy.required;
  };
}

/** Enters a schema that all members have into the history, once the rows fit it. */
function prove(keyspace: Keyspace, current: CatalogTable, digest: string): TableChange | undefined {
  const { history, retired } = current;
  if (history?.at(-1) === digest) return undefined;
  const scan = scanOf(current, digest);
  if (scan?.isUnproven === true && (scan.backfill || scan.hasPending || hasNewFaults(keyspace, scan)))
    return undefined;
  return (table) => {
    table.history = historyWith(history, digest);
    if (retired !== undefined) table.retired = retired.filter((each) => each !== digest);
    if (digest === NO_SCHEMA) return;
    delete scanOf(table, digest)!.isUnproven;
    delete scanOf(table, digest)!.renames;
  };
}

/**
 * An operator accepts faults for one rollout. It is over when all voters have this schema, and no index with such a fault
 * is left. Absent voters count, because a node that restarts is no rollback.
 */
function endAcceptance(current: CatalogTable, digest: string, peers: Peers): TableChange | undefined {
  const { name, acceptedByOperator = [], indexes, derived = [] } = current;
  const isInUse = (each: string): boolean =>
    each === digest || [...indexes, ...derived].some(({ signature }) => signature === each);
  if (
    acceptedByOperator.every(isInUse) ||
    peers.lacking(({ tables }) => named(tables, name)?.digest === digest).length > 0
  )
    return undefined;
  return (table) => void (table.acceptedByOperator = acceptedByOperator.filter(isInUse));
}

/**
 * An index needs its defaults at once. Others wait for the end of the rollout and of its migrations, so that a failed
 * rollout leaves the rows as they were.
 */
function storeDefaults(
  schema: TableSchema,
  current: CatalogTable,
  scan: Scan,
  peers: Peers,
): TableChange | undefined {
  const { name, history, oldestShape } = current;
  const digest = scan.derivation;
  if (scan.defaults !== undefined || schema.fit!.defaults.length === 0) return undefined;
  const isRolledOut = (): boolean =>
    history?.at(-1) === digest &&
    oldestShape === schema.shape &&
    scan.backfill === undefined &&
    peers.lacking(({ tables }) => named(tables, name)?.digest === digest).length === 0;
  if (!hasIndexedDefault(schema) && !isRolledOut()) return undefined;
  return (table, writes) =>
    beginPass(writes, table, Object.assign(scanOf(table, digest)!, storing(schema, table)));
}

/** The values are noted even for an empty table, because an undo may put its rows back. */
function storing(schema: TableSchema, table: CatalogTable): Pick<Scan, 'defaults' | 'storedDefaults'> {
  const { shape, fit } = withRecordedDefaults(schema, table);
  return {
    defaults: 'storing',
    storedDefaults: fit!.defaults.map(({ path, json }) => ({ path, json, shape })),
  };
}

function recordDefaults(schema: TableSchema, current: CatalogTable, scan?: Scan): TableChange | undefined {
  const areStored = scan?.defaults === 'stored' && scan.hasPending !== true && scan.unstored === undefined;
  const list = defaultsToRecord(schema, current, areStored);
  if (isDeepStrictEqual(current.recordedDefaults ?? [], list)) return undefined;
  return (table) => {
    if (list.length > 0) table.recordedDefaults = list;
    else delete table.recordedDefaults;
  };
}

/** Unlike an index, a scan is not kept for an absent node, which scans again when it returns. */
function dropScan(
  { derived }: CatalogTable,
  needed: readonly (string | undefined)[],
): TableChange | undefined {
  const unused = derived?.find((index) => isScan(index) && !needed.includes(index.derivation));
  return unused && ((table, _, catalog) => dropDerived(catalog, table, unused.id));
}

export function beginPass(keyspace: Keyspace, { name }: CatalogTable, scan: Scan): void {
  // Until the pass has counted them again, it is unknown which rows do not fit.
  if (scan.unlisted || scan.unlistedOlder) scan.isChecked = false;
  if (scan.unstored !== undefined) scan.defaults = 'storing';
  delete scan.unlisted;
  delete scan.unlistedOlder;
  delete scan.unstored;
  scan.passes = (scan.passes ?? 0) + 1;
  if (firstWith(keyspace, rowPrefix(name)) === undefined) endPass(scan);
  else scan.backfill = { cursor: '', rows: 0 };
}

export function endPass(scan: Scan): void {
  delete scan.backfill;
  scan.isChecked = true;
  if (scan.defaults !== undefined) scan.defaults = 'stored';
}

export function hasIndexedDefault({ indexes }: TableSchema): boolean {
  return indexes.some(({ hasDefault }) => hasDefault);
}
