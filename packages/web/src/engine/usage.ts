/*
 * Counts the bytes of each table. An operator's repairs change rows without counting them, and so did earlier releases.
 * The number of rows shows that, and the following writes then recount the table, a page each.
 */
import { rowsOf, type Context, type Name, type Usage } from './tables.js';

/** A command reads at most so many rows, and stops after so many bytes, because the ring waits for it. */
export const PAGE_ROWS = 50;
export const PAGE_BYTES = 500_000;
/** What a row takes besides its id and value, with its timer and its index entry. */
const ROW_BYTES = 240;
/** Sizes are rounded up to this, so that most changes of a row need no write to the usage. */
const UNIT_BYTES = 64;

/** An upper bound for what a row takes of the engine's limit. The id is also in the timer and in the index. */
export function bytesOf(id: string, value: unknown): number {
  const bytes = ROW_BYTES + Buffer.byteLength(JSON.stringify([id, id, id, value]));
  return Math.ceil(bytes / UNIT_BYTES) * UNIT_BYTES;
}

/** Counts a change of a row's size, before that change is made. A missing row has the size 0. */
export function account(context: Context, name: Name, id: string, before: number, after: number): void {
  if (before === after) return;
  const usage = usageOf(context, name);
  usage.rows += Math.sign(after) - Math.sign(before);
  usage.bytes = usage.rows === 0 ? 0 : usage.bytes + after - before;
  if (usage.recount !== undefined && id <= usage.recount.cursor) usage.recount.bytes += after - before;
}

/** Returns the usage of a table, after one step of its recount if it needs one. */
export function measure(context: Context, name: Name): Usage {
  const usage = usageOf(context, name);
  if (usage.recount === undefined) {
    if (usage.isStale === undefined) return usage;
    delete usage.isStale;
    usage.recount = { cursor: '', bytes: 0 };
  }
  const { recount } = usage;
  const maxBytes = recount.bytes + PAGE_BYTES;
  let rows = 0;
  for (const [id, { value }] of rowsOf(context, name).entries({ gt: recount.cursor })) {
    recount.cursor = id;
    recount.bytes += bytesOf(id, value);
    if (++rows === PAGE_ROWS || recount.bytes > maxBytes) return usage;
  }
  usage.bytes = recount.bytes;
  delete usage.recount;
  return usage;
}

function usageOf(context: Context, name: Name): Usage {
  const { budgets } = context;
  if (!budgets.has(name)) budgets.set(name, { rows: 0, bytes: 0, evicted: 0 });
  const usage = budgets.get(name)!;
  const { size } = context[name];
  if (usage.rows === size) return usage;
  // Until the recount ends, the estimate errs on the low side, so that it evicts nothing without need.
  if (size < usage.rows) usage.bytes = Math.floor((usage.bytes * size) / usage.rows);
  usage.rows = size;
  usage.isStale = true;
  return usage;
}
