import type { Counters, Random, Refusals } from '@coterie/sdk';
import { table, type EngineTable, type ReadonlyTablesOf, type TablesOf } from '@coterie/sdk/define';

export interface Row<Value = unknown> {
  value: Value;
  expires: number;
  /** The timer that removes the row. Timers are numbered in the order in which they were set. */
  timer: number;
  /** When a session was created. Its first use removes this field. It is 0 in the marker of an expired session. */
  unusedSince?: number;
  /** When a store with `evictIdle` last used a session. */
  usedAt?: number;
}

/** The count of a key that has no row of its own. Without a slot, `expires` is not the end of the key's own window. */
export interface Count {
  readonly used: number;
  readonly expires: number;
  readonly hasSlot: boolean;
}

/** A slot in the format of 0.1.8. */
export type Slot = [fingerprint: number, count: number, expires: number];

/** A slot, or a part of a lane's base count, in a bucket of compact counts. */
export type Entry = [lane: number, fingerprint: number, count: number, expires: number];

/** How keys are assigned to the buckets of compact counts. */
export interface Layout {
  readonly salt: number;
  readonly buckets: number;
  /** The lane of each prefix. */
  readonly lanes: Record<string, number>;
  /** No bucket expires later. */
  expires: number;
}

export type Cached = [key: string, text: string];

/** How much of its budget a table uses. */
export interface Usage {
  rows: number;
  bytes: number;
  /** The number of rows that were ever evicted. */
  evicted: number;
  /** Whether rows were changed without being counted, since the last recount began. */
  isStale?: true;
  /** A running recount: the bytes of the rows up to and including the id `cursor`. */
  recount?: { cursor: string; bytes: number };
  /** The last id of the latest sample of sessions. */
  sampled?: string;
  /** The id up to which the counts were checked for an invalid expiry, or true once all were. */
  checked?: string | true;
}

/**
 * An expired session leaves a row without data, its marker, for this long, so that a request which is still running can
 * save the session. A logout removes the row. Marking logouts instead would undo a logout whose marker is missing.
 */
export const MARKER_MS = 15 * 60_000;

/** The tables of the adapters. */
export type Name = 'sessions' | 'hits' | 'cache';

export const tables = {
  sessions: table<Row<string>>().index('unusedSince'),
  /** A key's count, a bucket of compact counts, or shared counters or slots in the format of 0.1.8. */
  hits: table<Row<number | Entry[] | number[] | Slot[]>>(),
  compact: table<Layout>(),
  cache: table<Row<Cached>>().index('timer'),
  budgets: table<Usage>(),
  /** Only earlier releases write this table. Its row `salt` belongs to the shared counters, and `cache` is not read. */
  usage: table<number>(),
};

export type Reading = ReadonlyTablesOf<typeof tables> & { readonly now: number };

export type Context = TablesOf<typeof tables> & {
  readonly now: number;
  readonly counters: Counters;
  readonly rng: Random;
  readonly refusals: Refusals;
  after(ms: number, command: 'expire' | 'evict', name: Name, argument: string | number): number;
  cancel(timer: number): boolean;
};

export function rowsOf(context: Context, name: Name): Omit<EngineTable<Row>, 'by'> {
  return context[name];
}

/** Returns a row unless it has expired, because its timer can be late. A string as the expiry, from 0.1.7, counts as expired. */
export function live<R extends Row>(
  rows: { get(id: string): R | undefined },
  id: string,
  now: number,
): R | undefined {
  const row = rows.get(id);
  return typeof row?.expires === 'number' && row.expires > now ? row : undefined;
}
