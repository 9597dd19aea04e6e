/*
 * A scan compares a table's stored rows with one schema. In the catalog it is a derived index whose derivation is the
 * schema's digest, and whose entries are the rows that do not fit. So all other code, including 0.1.10, marks the rows
 * that it writes as pending, and each row is checked once. docs/internals/transactions.md describes the rules.
 */
import type { CatalogTable, DerivedIndex } from './catalog.js';
import type { TableSchema } from './table-schema.js';

export const SCAN_SIGNATURE = 'scan';
/** Stands for the digest of a table that accepts any row. */
export const NO_SCHEMA = '';
/** The length of the lists `accepted` and `excused`. */
export const MAX_REMEMBERED = 8;

export interface Scan extends DerivedIndex {
  /** Whether a row that has newly become unfit keeps a starting node from being ready, and fails to be read. */
  isOnTrial?: boolean;
  /** Whether a pass has checked all rows. */
  isChecked?: boolean;
  /** Whether the scan has entries. */
  hasUnfit?: boolean;
  /** How many more unfit rows the scan has met than it may list. */
  unlisted?: number;
  /** Absent while the defaults are only added to the rows that are read. */
  defaults?: 'storing' | 'stored';
}

export function isScan({ signature }: DerivedIndex): boolean {
  return signature === SCAN_SIGNATURE;
}

export function digestOf({ fit }: TableSchema): string {
  return fit?.digest ?? NO_SCHEMA;
}

/** The derivations of a table's indexes, followed by that of its scan. */
export function derivationsOf({ indexes, fit }: TableSchema): string[] {
  return [...indexes.map(({ derivation }) => derivation), ...(fit ? [fit.digest] : [])];
}

export function scanOf({ derived }: CatalogTable, digest: string | undefined): Scan | undefined {
  return digest ? derived?.find(({ derivation }) => derivation === digest) : undefined;
}

/** The scan for the schema that all members had last. */
export function baselineOf(table: CatalogTable): Scan | undefined {
  return scanOf(table, table.accepted?.at(-1));
}

/** A new schema is blamed for unfit rows only if it is known which rows were unfit before it. */
export function isOnTrial(table: CatalogTable, { fit }: TableSchema): boolean {
  if (fit === undefined) return false;
  const scan = scanOf(table, fit.digest);
  if (scan !== undefined) return scan.isOnTrial === true;
  const { accepted = [] } = table;
  if (accepted.includes(fit.digest) || isExcused(table, fit.digest)) return false;
  const baseline = baselineOf(table);
  return accepted.at(-1) === NO_SCHEMA || (baseline?.isChecked === true && !baseline.unlisted);
}

/** Whether the faults of the schema with this digest, or of the index with this signature, only warn. */
export function isExcused({ excused = [], waived = [] }: CatalogTable, name: string): boolean {
  return excused.includes(name) || waived.includes(name);
}

/** From now on, the faults of these schemas and indexes only warn. */
export function excuse(table: CatalogTable, names: readonly string[]): void {
  table.excused = [...(table.excused ?? []).filter((name) => !names.includes(name)), ...names].slice(
    -MAX_REMEMBERED,
  );
}
