/*
 * The command `accept-rows`. Any node can run it, so it judges by the catalog and by what the members have announced.
 */
import { named, type CatalogTable } from '../../definition/catalog.js';
import { MAX_REMEMBERED, isScan, type Scan } from '../../definition/scans.js';
import { digestOfTables, possibleTableRename } from '../../definition/table-sets.js';
import type { Transaction } from '../../handlers/transaction.js';
import { hasNewFaults } from '../../handlers/unfit-rows.js';
import type { Peers } from '../peers.js';

/** Lets each rollout continue that has stopped at this table. Returns whether there was one. */
export function acceptRows(transaction: Transaction, storedAs: string, peers: Peers): boolean {
  return [acceptFaults(transaction, storedAs), acceptRemoval(transaction, storedAs, peers)].includes(true);
}

function acceptFaults(transaction: Transaction, storedAs: string): boolean {
  const failedScans = ({ derived = [] }: CatalogTable): Scan[] =>
    (derived.filter(isScan) as Scan[]).filter(
      (scan) =>
        scan.isUnproven &&
        (scan.backfill?.error || scan.unlisted || scan.required || hasNewFaults(transaction.writes, scan)),
    );
  const table = named(transaction.catalog.tables, storedAs)!;
  const names = [
    ...failedScans(table).map(({ derivation }) => derivation),
    ...[...table.indexes, ...(table.derived ?? []).filter((index) => !isScan(index))]
      .filter(({ backfill }) => backfill?.error !== undefined)
      .map(({ signature }) => signature),
  ];
  if (names.length === 0) return false;
  transaction.alter(({ tables }) => {
    const copy = named(tables, storedAs)!;
    for (const scan of failedScans(copy)) delete scan.isUnproven;
    copy.acceptedByOperator = extended(copy.acceptedByOperator, names);
  });
  return true;
}

function acceptRemoval(transaction: Transaction, storedAs: string, { codes }: Peers): boolean {
  const digests = codes.flatMap(({ tables = [] }) => {
    const names = tables.map(({ name }) => name);
    const { from = [], to = [] } = possibleTableRename(transaction.writes, transaction.catalog, names) ?? {};
    return [...from, ...to].includes(storedAs) ? digestOfTables(names) : [];
  });
  if (digests.length === 0) return false;
  transaction.alter((catalog) => {
    const sets = catalog.tableSets!;
    catalog.tableSets = { ...sets, acceptedByOperator: extended(sets.acceptedByOperator, digests) };
  });
  return true;
}

function extended(list: readonly string[] | undefined = [], names: readonly string[]): string[] {
  return [...new Set([...list, ...names])].slice(-MAX_REMEMBERED);
}
