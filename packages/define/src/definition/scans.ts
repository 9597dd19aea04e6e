/*
 * A scan compares a table's stored rows with one schema. In the catalog it is a derived index whose derivation is the
 * schema's digest, and whose entries are the rows that do not fit. So all other code marks the rows that it writes as
 * pending, and each row is checked once. docs/internals/transactions.md describes the rules.
 *
 * | State     | Fields                                   | A starting node | A read of an unfit row | Ends when                        |
 * | --------- | ---------------------------------------- | --------------- | ---------------------- | -------------------------------- |
 * | checking  | isUnproven, backfill                     | waits           | fails                  | the pass ends                    |
 * | failed    | isUnproven, entries that are new faults  | waits           | fails                  | a repair, or `accept-rows`       |
 * | premature | isUnproven, `required` of the same shape | waits           | fails                  | no member requires these fields  |
 * | passed    | isUnproven, isChecked                    | is ready        | fails                  | all members have the schema      |
 * | in force  | none of these                            | is ready        | succeeds               | no member has the schema anymore |
 *
 * `defaults` is independent of these states. It is absent, then `storing` during a pass, and then `stored`.
 */
import type { CatalogTable, DerivedIndex, RecordedDefault } from './catalog.js';
import type { Path } from './structure.js';
import { DIGEST_CHARS } from './row-fit.js';
import type { TableSchema } from './table-schema.js';

export const SCAN_SIGNATURE = 'scan';
/** Stands for the digest of a table that accepts any row. */
export const NO_SCHEMA = '';
/** The length of the lists `history` and `retired`. */
export const MAX_REMEMBERED = 8;

/** A field that a schema has removed, with the new fields of the same object that all its values so far would fit. */
export interface PossibleRename {
  readonly from: Path;
  readonly to: readonly string[];
}

/** A field that a schema has removed, and without which a ring member cannot read a row of the given shape. */
export interface Requirement {
  readonly path: Path;
  readonly shape: number;
}

export interface Scan extends DerivedIndex {
  /** Whether a row that has newly become unfit keeps a starting node from being ready, and fails to be read. */
  isUnproven?: boolean;
  /** Whether a pass has checked all rows. */
  isChecked?: boolean;
  /** How many passes have begun. */
  passes?: number;
  /** Whether the scan has entries. */
  hasUnfit?: boolean;
  /** How many more new faults, and how many more older faults, the scan has met than it may list. */
  unlisted?: number;
  unlistedOlder?: number;
  /** The fields in which rows are at fault. Unlike the entries, these cover all unfit rows. */
  faultyFields?: string[];
  /** These two are present only while the schema is unproven. `renames` is present whenever rows may lose values. */
  renames?: PossibleRename[];
  required?: Requirement[];
  /** Absent while the defaults are only added to the rows that are read. */
  defaults?: 'storing' | 'stored';
  /** The values that the scan stores. An undo finds them in the archive, and gives them to the rows that it puts back. */
  storedDefaults?: RecordedDefault[];
  /** The first row whose defaults could not be stored. An index on a default is incomplete until a later pass. */
  unstored?: { readonly key: string; readonly reason: string };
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
  return scanOf(table, table.history?.at(-1));
}

/**
 * A schema is blamed for unfit rows only if it is known to be new. The shorter digests of 0.1.11 cannot be compared with
 * today's, so the schema that follows one of them may be the same schema.
 */
export function isUnproven(table: CatalogTable, { fit }: TableSchema): boolean {
  if (fit === undefined) return false;
  const scan = scanOf(table, fit.digest);
  if (scan !== undefined) return scan.isUnproven === true;
  const { history = [] } = table;
  if (history.includes(fit.digest) || onlyWarns(table, fit.digest)) return false;
  return history.at(-1) === NO_SCHEMA || baselineOf(table)?.derivation.length === DIGEST_CHARS;
}

/** Whether the faults of the schema with this digest, or of the index with this signature, only warn. */
export function onlyWarns({ retired = [], acceptedByOperator = [] }: CatalogTable, name: string): boolean {
  return retired.includes(name) || acceptedByOperator.includes(name);
}

/** Returns the history after all members have had this digest. A return to an earlier digest forgets the later ones. */
export function historyWith(history: readonly string[] | undefined = [], digest: string): string[] {
  const at = history.indexOf(digest);
  return [...(at < 0 ? history : history.slice(0, at)), digest].slice(-MAX_REMEMBERED);
}
