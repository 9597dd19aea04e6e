/* Only the node that runs a command decides what to evict, and the others apply its writes. So they need not agree on the budgets. */
import { remove } from './rows.js';
import type { Context, Name, Usage } from './tables.js';
import { measure, PAGE_BYTES } from './usage.js';

/** The shares of the engine's limit. Together they stay below the 80 % at which `coterie status` warns. */
const SHARES: Readonly<Record<Name, number>> = { sessions: 0.55, cache: 0.15, hits: 0.1 };
/** A table may exceed its budget by this factor while an eviction continues, and for rows that exist already. */
export const RESERVE = 1.15;
/** The compact counts get half of the limiter's budget, but at most this much. */
const MAX_COMPACT_BYTES = 4 * 2 ** 20;
/** One command evicts at most so many rows, and leaves the rest to a timer. */
const MAX_EVICTED_ROWS = 200;

type Evicting = Exclude<Name, 'hits'>;

/** The engine's limit follows the smallest voter's memory. Its gauge is 0 until it is first measured, 0.5 s after a start. */
export function budgetOf({ counters }: Context, name: Name): number {
  return Math.floor((counters.counter('data.limit_bytes').value || Infinity) * SHARES[name]);
}

export function compactBudgetOf(context: Context): number {
  return Math.min(budgetOf(context, 'hits') / 2, MAX_COMPACT_BYTES);
}

/** The size up to which a table takes ordinary rows. */
export function rowBudgetOf(context: Context, name: Name): number {
  return budgetOf(context, name) - (name === 'hits' ? compactBudgetOf(context) : 0);
}

/**
 * Evicts rows so that a table can grow, and returns whether it may.
 * @param existing the id of the row that grows, unless it is new
 */
export function makeRoom(
  context: Context,
  name: Evicting,
  budget: number,
  growth: number,
  existing?: string,
): boolean {
  if (growth > budget) return false;
  const usage = measure(context, name);
  const before = usage.bytes;
  const continues = evictPage(context, name, usage, budget - growth, existing);
  if (continues) context.after(0, 'evict', name, budget);
  const allowed = continues || existing !== undefined ? budget * RESERVE : budget;
  // An estimate refuses nothing: the engine's own limit still applies.
  return usage.recount !== undefined || usage.bytes + growth <= Math.max(before, allowed);
}

/** Continues an eviction that was too long for one command. */
export function evict(context: Context, name: Evicting, budget: number): void {
  if (evictPage(context, name, measure(context, name), budget)) context.after(0, 'evict', name, budget);
}

/** Returns whether more rows have to be evicted, and can be. */
function evictPage(context: Context, name: Evicting, usage: Usage, target: number, spared?: string): boolean {
  if (usage.bytes <= target) return false;
  const oldestFirst = name === 'cache' ? context.cache.by('timer') : context.sessions.by('unusedSince');
  const floor = usage.bytes - PAGE_BYTES;
  let rows = 0;
  for (const [id] of oldestFirst.range()) {
    if (id === spared) continue;
    if (rows++ === MAX_EVICTED_ROWS || usage.bytes < floor) return true;
    if (remove(context, name, id)) usage.evicted++;
    if (usage.bytes <= target) break;
  }
  return false;
}
