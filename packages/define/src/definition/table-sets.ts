/*
 * A table that is renamed without `storedAs` looks like a removed table and a new, empty one. The catalog remembers
 * which tables all members have declared, so that such a rollout stops instead of serving the empty table.
 */
import { createHash } from 'node:crypto';
import type { Keyspace } from '../storage/keyspace.js';
import { rowCountOf, type Catalog } from './catalog.js';

const DIGEST_CHARS = 8;

export interface TableRename {
  /** The removed tables that have rows, and the added tables that have none. */
  readonly from: readonly string[];
  readonly to: readonly string[];
}

export function digestOfTables(names: readonly string[]): string {
  return createHash('sha256').update(names.toSorted().join()).digest('base64').slice(0, DIGEST_CHARS);
}

/** Returns undefined unless the code with these tables may have renamed one of them. */
export function possibleTableRename(
  keyspace: Keyspace,
  { tableSets }: Catalog,
  own: readonly string[],
): TableRename | undefined {
  if (tableSets === undefined) return undefined;
  const { names, history, acceptedByOperator = [] } = tableSets;
  const from = names.filter((name) => !own.includes(name) && rowCountOf(keyspace, name) > 0);
  if (from.length === 0 || [...history, ...acceptedByOperator].includes(digestOfTables(own)))
    return undefined;
  const to = own.filter((name) => !names.includes(name) && rowCountOf(keyspace, name) === 0);
  return to.length > 0 ? { from, to } : undefined;
}
