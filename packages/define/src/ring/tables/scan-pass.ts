import { attempt } from '@coterie/contract';
import { named, type Catalog, type CatalogTable } from '../../definition/catalog.js';
import { scanOf, type PossibleRename, type Scan } from '../../definition/scans.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';
import { entryValues, firstPending, pendingPrefix, setEntry } from '../../handlers/derived-entries.js';
import { unrefuted, withAbandonedDefaults } from '../../handlers/field-changes.js';
import { faultOf } from '../../handlers/fitting.js';
import { describe } from '../../handlers/invocation.js';
import { faultyFieldsOf, olderFaults } from '../../handlers/older-faults.js';
import { StoredTable } from '../../handlers/stored-table.js';
import { MAX_REASON_CHARS, listUnfit, unfitRows } from '../../handlers/unfit-rows.js';
import { successor } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import { POSTPONED, type Batch } from './batch.js';
import { beginPass, endPass, hasIndexedDefault } from './scan-changes.js';

/** One transaction of a scan ends after this many rows, characters read, or bytes to write. */
const SLICE_ROWS = 100;
const SLICE_CHARS = 64 * 1024;
const SLICE_BYTES = 8000;
/** The lists of new faults and of older faults are short, so that they cannot fill the engine. */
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

interface Fault {
  readonly reason: string;
  /** Absent if the schema has nothing against the row's values, so that the fault cannot be an older one. */
  readonly fields?: readonly string[];
  readonly lacksDefaults: boolean;
}

interface Findings {
  /** The visited rows that need a change of their entry or their mark, each with its fault, if it has one. */
  readonly verdicts: (readonly [key: string, fault: Fault | undefined])[];
  rows: number;
  /** Undefined if no row is left. */
  cursor: string | undefined;
  /** Present if a row has refuted a rename. That voids the verdicts, including those of earlier slices. */
  renames?: readonly PossibleRename[];
}

/** The keys of the rows to check, each with its stored row if that is at hand. */
type Rows = Iterator<readonly [key: string, stored?: string], void>;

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
  const backfill = scan.hasPending === true ? undefined : scan.backfill;
  const job = `scan ${table.name} ${backfill?.cursor ?? firstPending(batch.writes, scan)} ${scan.backfill?.retryAt}`;
  function* rowsOf({ prefix: ofRows }: StoredTable): Rows {
    const prefix = backfill ? ofRows : pendingPrefix(scan);
    for (const [key, stored] of batch.pairs(prefix, backfill?.cursor))
      yield backfill ? [key.slice(prefix.length), stored] : [key.slice(prefix.length)];
  }
  check(batch, task, job, rowsOf, backfill !== undefined, (copy, { cursor, rows }) => {
    if (backfill === undefined) copy.hasPending = cursor !== undefined;
    else if (cursor === undefined) endPass(copy);
    else copy.backfill = { cursor, rows: (backfill.rows ?? 0) + rows };
  });
}

/** Checks the first of these listed rows again. Returns the keys of those that this code could not clear. */
export function recheck(batch: Batch, task: ScanTask, keys: readonly string[]): readonly string[] {
  let unfit: readonly string[] = [];
  const rowsOf = (): Rows => keys.map((key) => [key] as const).values();
  const hasFailed = check(batch, task, `recheck ${task.table.name} ${keys[0]}`, rowsOf, false, (_, found) => {
    unfit = found.verdicts.flatMap(([key, fault]) => (fault === undefined ? [] : key));
  });
  return hasFailed ? keys : unfit;
}

/**
 * Checks one slice of rows, and records the result. Returns whether its transaction has failed.
 * @param advance notes the progress in a copy of the scan
 */
function check(
  batch: Batch,
  task: ScanTask,
  job: string,
  rowsOf: (open: StoredTable) => Rows,
  isPass: boolean,
  advance: (copy: Scan, findings: Findings) => void,
): boolean {
  const { schema, table, scan } = task;
  const findings: Findings = { verdicts: [], rows: 0, cursor: undefined };
  const result = batch.transact(job, '', ({ writes }) => {
    const open = new StoredTable(schema, table, writes);
    checkSlice(batch, open, rowsOf(open), isPass, findings);
    if (isPass && writes.growth > 0 && !hasIndexedDefault(schema)) demandRoom(batch);
    return '';
  });
  if (result === POSTPONED) return false;
  batch.alter(({ tables }) => {
    const copy = scanOf(named(tables, table.name)!, scan.derivation)!;
    if (typeof result !== 'string') {
      const error = describe(result.error).message.slice(0, MAX_ERROR_CHARS);
      const { cursor = '', rows = 0 } = scan.backfill ?? {};
      copy.backfill = { cursor, rows, error, retryAt: batch.now + RETRY_MS };
    } else if (findings.renames !== undefined) {
      copy.renames = [...findings.renames];
      beginPass(batch.writes, table, copy);
    } else {
      // The list is written outside of the transaction, so that a full engine can be scanned too.
      record(batch.writes, task, copy, findings, isPass);
      advance(copy, findings);
    }
  });
  return typeof result !== 'string';
}

function checkSlice(batch: Batch, open: StoredTable, rows: Rows, isPass: boolean, findings: Findings): void {
  const { writes, schema, renames } = open;
  let chars = 0;
  let listedBytes = 0;
  while (findings.rows < SLICE_ROWS && chars < SLICE_CHARS && writes.bytes + listedBytes < SLICE_BYTES) {
    const next = rows.next().value ?? undefined;
    findings.cursor = next && successor(next[0]);
    if (next === undefined) return;
    const [key, stored = writes.get(open.prefix + key)] = next;
    if (stored !== undefined && renames.length > 0) {
      const left =
        attempt(() => unrefuted(schema, renames, withAbandonedDefaults(schema, open.catalog, stored))) ??
        renames;
      if (left !== renames) return void (findings.renames = left);
    }
    const fault = stored === undefined ? undefined : faultIn(open, key, stored);
    if (fault !== undefined || open.scan!.hasUnfit === true || !isPass) findings.verdicts.push([key, fault]);
    if (fault !== undefined || !isPass) listedBytes += key.length;
    chars += stored?.length ?? 0;
    findings.rows++;
    if (!batch.hasTime) return;
  }
}

function faultIn(open: StoredTable, key: string, stored: string): Fault | undefined {
  const { schema, scan } = open;
  const failure = scan!.defaults && open.storeDefaults(key, stored);
  const lacksDefaults = failure !== undefined;
  const loss = open.lossIn(stored);
  const reason = loss === undefined ? faultOf(schema, key, stored) : undefined;
  if (reason !== undefined)
    return { reason, fields: faultyFieldsOf(schema, key, stored, reason), lacksDefaults };
  return (loss ?? failure) === undefined ? undefined : { reason: (loss ?? failure)!, lacksDefaults };
}

function demandRoom({ quota, writes }: Batch): void {
  const { bytes, limitBytes } = quota.sizes;
  if (bytes + writes.dataGrowth > MAX_FULLNESS * limitBytes)
    throw new Error(
      'the engine is nearly full, so the defaults are not stored. Rows are still read with them',
    );
}

/** Updates the entries, and what the copy of the scan knows of the rows for which the list has no room. */
function record(
  writes: WriteSet,
  { schema, table, scan }: ScanTask,
  copy: Scan,
  { verdicts }: Findings,
  isPass: boolean,
): void {
  const isOlderFault = olderFaults(writes, schema, table, scan);
  const rooms = new Map<boolean, number>();
  const takesRoom = (isOlder: boolean): boolean => {
    const room =
      rooms.get(isOlder) ??
      MAX_LISTED - unfitRows(writes, scan).filter((row) => row.isOlder === isOlder).length;
    rooms.set(isOlder, room - 1);
    return room > 0;
  };
  for (const [key, fault] of verdicts) {
    if (fault === undefined) {
      setEntry(writes, scan, key, undefined);
      continue;
    }
    const { reason, fields, lacksDefaults } = fault;
    const isOlder = fields !== undefined && isOlderFault(key, fields);
    copy.hasUnfit = true;
    if (fields !== undefined) copy.faultyFields = [...new Set([...(copy.faultyFields ?? []), ...fields])];
    if (lacksDefaults) copy.unstored ??= { key, reason: reason.slice(0, MAX_REASON_CHARS) };
    // The entry of the first row without its defaults tells when it is worth trying again.
    if (key === copy.unstored?.key || entryValues(writes, scan, key) !== undefined || takesRoom(isOlder))
      listUnfit(writes, scan, key, reason, isOlder);
    else {
      setEntry(writes, scan, key, undefined);
      const count = isOlder ? 'unlistedOlder' : 'unlisted';
      // A pending row may have been counted before.
      copy[count] = isPass ? (copy[count] ?? 0) + 1 : (copy[count] ?? 1);
    }
  }
}
