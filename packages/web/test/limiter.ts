/* Requests to a limiter whose budget is full, for the tests of the compact counts. */
import { counted, reserveHits } from '../dist/engine/hits.js';
import { bytesOf } from '../dist/engine/usage.js';
import type { Scratch } from './scratch-tables.js';

export const WINDOW_MS = 1000;
/** The compact counts get half of this budget, which is one bucket. */
export const BUDGET = 8192;

export const hit = (s: Scratch, id: string): number => reserveHits(s, id, WINDOW_MS, 0).next;
export const used = (s: Scratch, id: string): number => counted(s, id, WINDOW_MS)?.used ?? 0;

/** Fills the limiter with ordinary counts that outlast the test. */
export function fill(s: Scratch, budget = BUDGET): void {
  s.limit = 10 * budget;
  for (let at = 0; (s.budgets.get('hits')?.bytes ?? 0) + bytesOf(' 0', 1) <= budget / 2; at++)
    reserveHits(s, ` ${at}`, 1e9, 0);
}

export function flood(s: Scratch, prefix: string, keys: number): void {
  for (let at = 0; at < keys; at++) hit(s, `${prefix} key ${at}`);
}
