/* All changes of the adapters' rows, which keep their timers and the usage up to date. */
import {
  live,
  MARKER_MS,
  rowsOf,
  type Context,
  type Entry,
  type Name,
  type Row,
  type Slot,
} from './tables.js';
import { account, bytesOf, PAGE_BYTES, PAGE_ROWS } from './usage.js';

/** A row keeps its timer when it is extended, which makes the write smaller. */
export function put(context: Context, name: Name, id: string, row: Omit<Row, 'timer'>): void {
  const rows = rowsOf(context, name);
  const old = rows.get(id);
  account(context, name, id, old === undefined ? 0 : bytesOf(id, old.value), bytesOf(id, row.value));
  const keepsTimer = old !== undefined && old.expires > context.now && row.expires >= old.expires;
  if (old !== undefined && !keepsTimer) context.cancel(old.timer);
  const timer = keepsTimer ? old.timer : context.after(row.expires - context.now, 'expire', name, id);
  rows.set(id, { ...row, timer });
}

/** Returns whether there was a row that had not expired. */
export function remove(context: Context, name: Name, id: string): boolean {
  const row = context[name].get(id);
  if (row === undefined) return false;
  account(context, name, id, bytesOf(id, row.value), 0);
  context.cancel(row.timer);
  context[name].delete(id);
  return row.expires > context.now;
}

/** Stores a bucket of the limiter until its last count expires, or removes the bucket if it is empty. */
export function saveBucket(context: Context, id: string, value: Entry[] | Slot[]): void {
  if (value.length === 0) remove(context, 'hits', id);
  else put(context, 'hits', id, { value, expires: Math.max(...value.map((count) => count.at(-1)!)) });
}

/** Removes some of the rows with a prefix. Returns the cursor for the next call, or null at the end. */
export function removePage(
  context: Context,
  name: Name,
  prefix: string,
  after: string | null,
): string | null {
  const ids = [...context[name].keys({ prefix, gt: after, limit: PAGE_ROWS })];
  let chars = 0;
  for (const id of ids) {
    chars += String(context[name].get(id)!.value).length;
    remove(context, name, id);
    if (chars > PAGE_BYTES) return id;
  }
  return ids[PAGE_ROWS - 1] ?? null;
}

/** Runs when a row's timer is due. */
export function expire(context: Context, name: Name, id: string): void {
  const { sessions, now } = context;
  const row = live(rowsOf(context, name), id, now);
  const expired = row === undefined && name === 'sessions' ? sessions.get(id) : undefined;
  if (row !== undefined) row.timer = context.after(row.expires - now, 'expire', name, id);
  else if (expired === undefined || expired.expires + MARKER_MS <= now) remove(context, name, id);
  else {
    const { value, expires } = expired;
    account(context, name, id, bytesOf(id, value), bytesOf(id, ''));
    const timer = context.after(expires + MARKER_MS - now, 'expire', name, id);
    // A full budget evicts the markers before any session.
    sessions.set(id, { value: '', expires, unusedSince: 0, timer });
  }
}
