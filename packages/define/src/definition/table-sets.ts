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
  { tables, tableSets }: Catalog,
  own: readonly string[],
): TableRename | undefined {
  if (tableSets === undefined) return undefined;
  const { names, removed = [], history, acceptedByOperator = [] } = tableSets;
  const all = tables.map(({ name }) => name);
  const gone = all.filter(
    (name) => !own.includes(name) && !removed.includes(name) && rowCountOf(keyspace, name) > 0,
  );
  if (gone.length === 0 || [...history, ...acceptedByOperator].includes(digestOfTables(own)))
    return undefined;
  const to = own.filter((name) => !names.includes(name) && rowCountOf(keyspace, name) === 0);
  // A table that has followed all the empty ones belongs to later code. The tables of the first records have no order.
  const isLater = (name: string): boolean =>
    history.length > 0 &&
    !names.includes(name) &&
    to.every((each) => all.slice(0, all.indexOf(name)).includes(each));
  const from = gone.filter((name) => !isLater(name));
  return from.length > 0 && to.length > 0 ? { from, to } : undefined;
}
