import { rowBudgetOf } from './budgets.js';
import { addCompactHit, compactCount, resetCompactCounts, returnCompactHits } from './compact-counts.js';
import { put, remove, removePage } from './rows.js';
import { returnSharedHits, sharedCount } from './shared-counters.js';
import { live, type Context, type Count, type Name, type Reading } from './tables.js';
import { bytesOf, measure, PAGE_ROWS } from './usage.js';
import { HITS_FULL, warnIfNearlyFull } from './warnings.js';

/** A replica reserves less than this share of the hits that a limit has left. So the last 100 are counted singly. */
const BLOCK_SHARE = 1 / 50;
/** Blocks grow with a client's use, so that the count of an occasional one stays close to the truth. */
const FIRST_BLOCK = 20;

/** The end of a window. `expires` is in the engine's time, and tells one window of a key from the next. */
interface WindowEnd {
  readonly ttl: number;
  readonly expires: number;
}

/** Counts one hit, or a block of them far below `limit`. Returns their numbers within the window. */
export function reserveHits(
  context: Context,
  id: string,
  windowMs: number,
  limit: number,
): WindowEnd & { next: number; last: number } {
  const { hits, now } = context;
  // A caller may pass a string, which would be appended to the time instead of added.
  windowMs = Number(windowMs);
  removeInvalidRows(context);
  warnIfNearlyFull(context, 'hits');
  const row = live(hits, id, now);
  if (row === undefined && measure(context, 'hits').bytes + bytesOf(id, 1) > rowBudgetOf(context, 'hits')) {
    context.refusals.report(HITS_FULL, 0);
    addCompactHit(context, id, windowMs);
    const { used = 1, expires = now } = countWithoutRow(context, id, windowMs) ?? {};
    return { next: used, last: used, ttl: expires - now, expires };
  }
  const shared = row === undefined ? countWithoutRow(context, id, windowMs) : undefined;
  const used = (row?.value as number | undefined) ?? shared?.used ?? 0;
  const expires = row?.expires ?? (shared?.hasSlot ? shared.expires : now + windowMs);
  const block = Math.min(used + FIRST_BLOCK, Math.floor((limit - used - 1) * BLOCK_SHARE));
  const last = used + (block > 1 ? block : 1);
  put(context, 'hits', id, { value: last, expires });
  return { next: used + 1, last, ttl: expires - now, expires };
}

export function returnHit(context: Context, id: string): void {
  const { value, expires = 0 } = live(context.hits, id, context.now) ?? {};
  if (typeof value === 'number' && value > 0) put(context, 'hits', id, { value: value - 1, expires });
  else if (!returnCompactHits(context, id, 1)) returnSharedHits(context, id, 1);
}

/** Removes a row of any table, and with a key's count also its slot. */
export function removeRow(context: Context, name: Name, id: string): boolean {
  if (name === 'hits') for (const take of [returnCompactHits, returnSharedHits]) take(context, id, Infinity);
  return remove(context, name, id);
}

/** Removes a page of the rows of any table, and with a limiter's shared counters also its compact counts. */
export function removeRows(
  context: Context,
  name: Name,
  prefix: string,
  after: string | null,
): string | null {
  if (name === 'hits' && after === null) resetCompactCounts(context, prefix);
  return removePage(context, name, prefix, after);
}

/** A key can have hits in both compact counts and stored shared counters. */
function countWithoutRow(context: Reading, id: string, windowMs: number): Count | undefined {
  const [compact, shared] = [compactCount(context, id), sharedCount(context, id, windowMs)];
  if (compact === undefined || shared === undefined) return compact ?? shared;
  const expires = Math.max(compact.expires, shared.expires);
  return { used: compact.used + shared.used, expires, hasSlot: compact.hasSlot && shared.hasSlot };
}

/** Removes the counts that 0.1.7 stored with a string as their expiry, which never expire. Each hit checks one page, once. */
function removeInvalidRows(context: Context): void {
  const checked = context.budgets.get('hits')?.checked ?? '';
  if (checked === true) return;
  const rows = [...context.hits.entries({ gt: checked, limit: PAGE_ROWS })];
  for (const [id, { expires }] of rows) if (typeof expires !== 'number') remove(context, 'hits', id);
  measure(context, 'hits').checked = rows[PAGE_ROWS - 1]?.[0] ?? true;
}

/** @param windowMs lets it find the count of a key without a row */
export function counted(
  context: Reading,
  id: string,
  windowMs = 0,
): (WindowEnd & { used: number }) | undefined {
  const { hits, now } = context;
  const row = live(hits, id, now);
  const count = row
    ? { used: row.value as number, expires: row.expires }
    : countWithoutRow(context, id, windowMs);
  return count && { used: count.used, expires: count.expires, ttl: count.expires - now };
}
