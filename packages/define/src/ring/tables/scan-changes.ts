import { dropDerived, named, rowPrefix, type Catalog, type CatalogTable } from '../../definition/catalog.js';
import {
  MAX_REMEMBERED,
  NO_SCHEMA,
  SCAN_SIGNATURE,
  digestOf,
  excuse,
  isOnTrial,
  isScan,
  scanOf,
  type Scan,
} from '../../definition/scans.js';
import type { TableSchema } from '../../definition/table-schema.js';
import { presenceKey } from '../../handlers/derived-entries.js';
import { hasEntries, hasNewFaults } from '../../handlers/unfit-rows.js';
import { firstWith, type Keyspace } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import type { Peers } from '../peers.js';

/** Changes a copy of a table's entry in the catalog. */
export type TableChange = (table: CatalogTable, writes: WriteSet, catalog: Catalog) => void;

/** The members' code for which a table needs no change. This question is asked after every step. */
const settled = new WeakMap<CatalogTable, Peers['codes']>();

/** The next change of the table's scans, or of its history of schemas. Returns undefined if none is needed. */
export function nextScanChange(
  keyspace: Keyspace,
  schema: TableSchema,
  table: CatalogTable,
  peers: Peers,
): TableChange | undefined {
  if (settled.get(table) === peers.codes) return undefined;
  const digest = digestOf(schema);
  const scan = scanOf(table, digest);
  const digests = peers.codes
    .flatMap(({ tables }) => named(tables, table.name) ?? [])
    .map((each) => each.digest);
  const change =
    forgetHistory(table, digests) ??
    (scan === undefined ? addScan(schema, table) : review(keyspace, scan)) ??
    (digests.every((each) => each === digest) ? accept(keyspace, table, digest) : undefined) ??
    endWaivers(table, digest, peers) ??
    (scan && storeDefaults(schema, table, scan, peers)) ??
    dropScan(table, [digest, table.accepted?.at(-1), ...digests]);
  if (change === undefined && scan?.hasUnfit !== true) settled.set(table, peers.codes);
  return change;
}

/** A member of 0.1.10 does not say which schema it has, so the next schema may be one that is already in use. */
function forgetHistory(
  { accepted }: CatalogTable,
  digests: readonly (string | undefined)[],
): TableChange | undefined {
  if (accepted === undefined || !digests.includes(undefined)) return undefined;
  return (table) => {
    excuse(table, accepted);
    delete table.accepted;
  };
}

function addScan(schema: TableSchema, current: CatalogTable): TableChange | undefined {
  const { fit } = schema;
  if (fit === undefined) return undefined;
  return (table, writes, catalog) => {
    const scan: Scan = {
      ...{ fields: [], unique: false, signature: SCAN_SIGNATURE, since: 0, derivation: fit.digest },
      ...{ id: catalog.nextIndexId++, auxiliaryId: catalog.nextIndexId++ },
      ...(isOnTrial(current, schema) && { isOnTrial: true }),
      ...(hasIndexedDefault(schema) && { defaults: 'storing' }),
    };
    beginPass(writes, table, scan);
    (table.derived ??= []).push(scan);
    writes.set(presenceKey(scan), '');
  };
}

/** Notices that listed rows have been repaired. Only another pass can tell whether the unlisted ones have been too. */
function review(keyspace: Keyspace, scan: Scan): TableChange | undefined {
  const own = (table: CatalogTable): Scan => scanOf(table, scan.derivation)!;
  if (scan.hasUnfit === true && !hasEntries(keyspace, scan)) return (table) => delete own(table).hasUnfit;
  if (!scan.unlisted || scan.backfill !== undefined || hasNewFaults(keyspace, scan)) return undefined;
  return (table, writes) => beginPass(writes, table, own(table));
}

/** Ends the trial of a schema that all members have. A return to an earlier schema forgets the later ones. */
function accept(keyspace: Keyspace, current: CatalogTable, digest: string): TableChange | undefined {
  const { accepted = [], excused } = current;
  if (accepted.at(-1) === digest) return undefined;
  const scan = scanOf(current, digest);
  if (scan?.isOnTrial === true && (scan.backfill || scan.hasPending || hasNewFaults(keyspace, scan)))
    return undefined;
  const at = accepted.indexOf(digest);
  return (table) => {
    table.accepted = [...(at < 0 ? accepted : accepted.slice(0, at)), digest].slice(-MAX_REMEMBERED);
    if (excused !== undefined) table.excused = excused.filter((each) => each !== digest);
    if (digest !== NO_SCHEMA) delete scanOf(table, digest)!.isOnTrial;
  };
}

/**
 * An operator accepts faults for one rollout. It is over when all voters have this schema, and no index with such a fault
 * is left. Absent voters count, because a node that restarts is no rollback.
 */
function endWaivers(current: CatalogTable, digest: string, peers: Peers): TableChange | undefined {
  const { name, waived = [], indexes, derived = [] } = current;
  const isInUse = (each: string): boolean =>
    each === digest || [...indexes, ...derived].some(({ signature }) => signature === each);
  if (
    waived.every(isInUse) ||
    peers.lacking(({ tables }) => named(tables, name)?.digest === digest).length > 0
  )
    return undefined;
  return (table) => void (table.waived = waived.filter(isInUse));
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
  const { name, accepted, oldestShape } = current;
  const digest = scan.derivation;
  if (scan.defaults !== undefined || schema.fit!.defaults.length === 0) return undefined;
  const isRolledOut = (): boolean =>
    accepted?.at(-1) === digest &&
    oldestShape === schema.shape &&
    scan.backfill === undefined &&
    peers.lacking(({ tables }) => named(tables, name)?.digest === digest).length === 0;
  if (!hasIndexedDefault(schema) && !isRolledOut()) return undefined;
  return (table, writes) =>
    beginPass(writes, table, Object.assign(scanOf(table, digest)!, { defaults: 'storing' }));
}

/** Unlike an index, a scan is not kept for an absent node, which scans again when it returns. */
function dropScan(
  { derived }: CatalogTable,
  needed: readonly (string | undefined)[],
): TableChange | undefined {
  const unused = derived?.find((index) => isScan(index) && !needed.includes(index.derivation));
  return unused && ((table, _, catalog) => dropDerived(catalog, table, unused.id));
}

function beginPass(keyspace: Keyspace, { name }: CatalogTable, scan: Scan): void {
  // Until the pass has counted them again, it is unknown which rows do not fit.
  if (scan.unlisted) scan.isChecked = false;
  delete scan.unlisted;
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
