/* The option `evictIdle`. An index by use would slow every write, so this evicts from a sample, as Redis does. */
import { remove } from './rows.js';
import type { Context, Row, Usage } from './tables.js';
import { measure, PAGE_BYTES } from './usage.js';
import { SESSIONS_EVICTED } from './warnings.js';

const MAX_SAMPLES = 4;
const RUNS = 8;
const ROWS_OF_RUN = 6;
/** These two bound the search for a random place. */
const MAX_STEPS = 4;
const MAX_TRIES = 8;
const MAX_EVICTED_OF_SAMPLE = 10;
/** A session without a second request for this long is evicted first. A younger one may be a login in progress. */
const UNUSED_MS = 60_000;

/**
 * Evicts sessions with the scope of `id` until the table has at most `target` bytes, or the command has done enough.
 * @param ttl estimates the last use of a session that was saved without the option
 */
export function evictIdleSessions(context: Context, id: string, target: number, ttl: number): void {
  const usage = measure(context, 'sessions');
  const usedAt = (row: Row): number =>
    row.usedAt ?? row.unusedSince ?? Math.min(row.expires - ttl, context.now);
  for (let samples = 0; samples < MAX_SAMPLES && usage.bytes > target; samples++) {
    const bounds = { lt: context.now - UNUSED_MS, limit: MAX_EVICTED_OF_SAMPLE };
    const unused = [...context.sessions.by('unusedSince').range(bounds)];
    const rows = unused.length > 0 ? unused : nextSample(context, usage, id.slice(0, id.indexOf(' ') + 1));
    const oldestFirst = rows.filter(([each]) => each !== id).sort(([, a], [, b]) => usedAt(a) - usedAt(b));
    const count = Math.min(MAX_EVICTED_OF_SAMPLE, Math.ceil(rows.length / 2));
    for (const [victim] of oldestFirst.slice(0, count)) {
      if (usage.bytes <= target) break;
      if (remove(context, 'sessions', victim)) usage.evicted++;
      if (rows !== unused) context.refusals.report(SESSIONS_EVICTED);
    }
  }
}

/**
 * Returns runs of neighbouring rows. The first run follows a cursor, so that every session is compared eventually. The
 * others begin at random places, because neighbours have the same age if the ids are ordered by time.
 */
function nextSample(context: Context, usage: Usage, prefix: string): [string, Row][] {
  const sample = new Map<string, Row>();
  let chars = 0;
  for (let run = 0; run < RUNS; run++) {
    const start = run === 0 ? (usage.sampled ?? '') : randomPlace(context, prefix);
    let rows = 0;
    for (const bounds of [{ gt: start }, { lte: start }])
      for (const [id, row] of context.sessions.entries({ prefix, ...bounds })) {
        if (rows++ >= ROWS_OF_RUN) break;
        if (run === 0) usage.sampled = id;
        sample.set(id, row);
        if ((chars += row.value.length) > PAGE_BYTES) return [...sample];
      }
  }
  return [...sample];
}

/** Tables have no access by position, so this chooses the characters in which the ids differ, one after another. */
function randomPlace({ sessions, rng }: Context, scope: string): string {
  let prefix = scope;
  for (let step = 0; step < MAX_STEPS; step++) {
    const [first = ''] = sessions.keys({ prefix, limit: 1 });
    const [last = ''] = sessions.keys({ prefix, limit: 1, reverse: true });
    if (first === last) return first;
    let at = prefix.length;
    while (first[at] === last[at]) at++;
    const [low, high] = [first.charCodeAt(at) || 0x20, last.charCodeAt(at)];
    if (low < 0x20 || high < low || high > 0x7e) break;
    // Alphabets have gaps, such as between 9 and a. Taking the next id instead would favour the character after a gap.
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const chosen = first.slice(0, at) + String.fromCharCode(low + rng.below(high - low + 1));
      if ([...sessions.keys({ prefix: chosen, limit: 1 })].length === 0) continue;
      prefix = chosen;
      break;
    }
  }
  return prefix;
}
