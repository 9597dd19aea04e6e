import { named, type Backfill, type Catalog, type CatalogTable } from '../../definition/catalog.js';
import { scanOf, type Scan } from '../../definition/scans.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';
import { entryValues, firstPending, pendingPrefix, setEntry } from '../../handlers/derived-entries.js';
import { faultOf } from '../../handlers/fitting.js';
import { describe } from '../../handlers/invocation.js';
import { StoredTable } from '../../handlers/stored-table.js';
import { isOlderFault, listUnfit, unfitRows } from '../../handlers/unfit-rows.js';
import { successor } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import { POSTPONED, type Batch } from './batch.js';
import { endPass, hasIndexedDefault } from './scan-changes.js';

/** One transaction of a scan ends after this many rows, characters read, or bytes to write. */
const SLICE_ROWS = 100;
const SLICE_CHARS = 64 * 1024;
const SLICE_BYTES = 8000;
/** The list of unfit rows is short, so that it cannot fill the engine. */
const MAX_LISTED = 100;
/** A default that no index needs is stored only while the engine is less full than this. */
const MAX_FULLNESS = 0.9;
const RETRY_MS = 30_000;
const MAX_ERROR_CHARS = 500;

export interface ScanTask {
  readonly schema: TableSchema;
  readonly table: CatalogTable;
  readonly scan: Scan;
}

interface Findings {
  /** The visited rows that need a change of their entry or their mark, each with its fault, if it has one. */
  readonly verdicts: (readonly [key: string, fault: string | undefined])[];
  rows: number;
  /** Undefined at the end of the table. */
  cursor: string | undefined;
}

/** The scans for the schemas of this code. */
export function scansOf({ tables }: Catalog, schemas: readonly TableSchema[]): ScanTask[] {
  return tables.flatMap((table) => {
    const schema = storedIn(schemas, table.name);
    const scan = scanOf(table, schema?.fit?.digest);
    return scan === undefined || table.clearing !== undefined ? [] : { schema: schema!, table, scan };
  });
}

export function dueOf({ scan: { backfill, hasPending } }: ScanTask): number {
  if (backfill !== undefined) return backfill.retryAt ?? 0;
  return hasPending === true ? 0 : Infinity;
}

/** Checks the next pending rows, for which lookups may be waiting, or else the next rows of the pass. */
export function advanceScan(batch: Batch, task: ScanTask): void {
  const { table, scan } = task;
  const backfill = passOf(scan);
  const findings: Findings = { verdicts: [], rows: 0, cursor: undefined };
  const job = `scan ${table.name} ${backfill?.cursor ?? firstPending(batch.writes, scan)} ${scan.backfill?.retryAt}`;
  const result = batch.transact(job, '', ({ writes }) => (checkSlice(batch, writes, task, findings), ''));
  if (result === POSTPONED) return;
  // The list is written outside of the transaction, so that a full engine can be scanned too.
  const unlisted = typeof result === 'string' ? record(batch.writes, task, findings) : 0;
  batch.alter(({ tables }) => {
    const copy = scanOf(named(tables, table.name)!, scan.derivation)!;
    const { cursor = '', rows = 0 } = scan.backfill ?? {};
    if (typeof result !== 'string') {
      const error = describe(result.error).message.slice(0, MAX_ERROR_CHARS);
      copy.backfill = { cursor, rows, error, retryAt: batch.now + RETRY_MS };
      return;
    }
    if (findings.verdicts.some(([, fault]) => fault !== undefined)) copy.hasUnfit = true;
    // A pending row may have been counted before.
    if (unlisted > 0) copy.unlisted = backfill ? (scan.unlisted ?? 0) + unlisted : (scan.unlisted ?? 1);
    if (backfill === undefined) copy.hasPending = findings.cursor !== undefined;
    else if (findings.cursor === undefined) endPass(copy);
    else copy.backfill = { cursor: findings.cursor, rows: rows + findings.rows };
  });
}

function passOf({ hasPending, backfill }: Scan): Backfill | undefined {
  return hasPending === true ? undefined : backfill;
}

function checkSlice(
  batch: Batch,
  writes: WriteSet,
  { schema, table, scan }: ScanTask,
  findings: Findings,
): void {
  const open = new StoredTable(schema, table, writes);
  const backfill = passOf(scan);
  const prefix = backfill ? open.prefix : pendingPrefix(scan);
  const pairs = batch.pairs(prefix, backfill?.cursor);
  let chars = 0;
  let listedBytes = 0;
  while (findings.rows < SLICE_ROWS && chars < SLICE_CHARS && writes.bytes + listedBytes < SLICE_BYTES) {
    const pair = pairs.next().value ?? undefined;
    findings.cursor = pair && successor(pair[0].slice(prefix.length));
    if (pair === undefined) break;
    const key = pair[0].slice(prefix.length);
    const stored = backfill ? pair[1] : writes.get(open.prefix + key);
    const fault =
      stored && ((scan.defaults && open.storeDefaults(key, stored)) ?? faultOf(schema, key, stored));
    if (fault !== undefined || scan.hasUnfit === true || !backfill) findings.verdicts.push([key, fault]);
    if (fault !== undefined || !backfill) listedBytes += key.length;
    chars += stored?.length ?? 0;
    findings.rows++;
    if (!batch.hasTime) break;
  }
  if (writes.growth <= 0 || !backfill || hasIndexedDefault(schema)) return;
  const { bytes, limitBytes } = batch.quota.sizes;
  if (bytes + batch.writes.dataGrowth > MAX_FULLNESS * limitBytes)
    throw new Error(
      'the engine is nearly full, so the defaults are not stored. Rows are still read with them',
    );
}

/** Updates the entries, and returns the number of unfit rows for which the list has no room. */
function record(writes: WriteSet, { table, scan }: ScanTask, { verdicts }: Findings): number {
  let room: number | undefined;
  let unlisted = 0;
  const takesRoom = (): boolean => {
    room ??= MAX_LISTED - unfitRows(writes, scan).filter(({ isOlder }) => !isOlder).length;
    return room-- > 0;
  };
  for (const [key, fault] of verdicts) {
    const isOlder = fault !== undefined && isOlderFault(writes, table, scan, key);
    if (fault !== undefined && (isOlder || entryValues(writes, scan, key) !== undefined || takesRoom()))
      listUnfit(writes, scan, key, fault, isOlder);
    else {
      setEntry(writes, scan, key, undefined);
      if (fault !== undefined) unlisted++;
    }
  }
  return unlisted;
}
