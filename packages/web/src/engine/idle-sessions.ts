/* The option `evictIdle`. An index by use would slow every write, so this evicts from a sample, as Redis does. */
import { remove } from './rows.js';
import type { Context, Row, Usage } from './tables.js';
import { measure, PAGE_BYTES, PAGE_ROWS } from './usage.js';
import { SESSIONS_EVICTED } from './warnings.js';

const MAX_SAMPLES = 4;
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
    for (const [victim] of oldestFirst.slice(
      0,
      Math.min(MAX_EVICTED_OF_SAMPLE, Math.ceil(rows.length / 2)),
    )) {
      if (usage.bytes <= target) break;
      remove(context, 'sessions', victim);
      usage.evicted++;
      if (rows !== unused) context.refusals?.report(SESSIONS_EVICTED);
    }
  }
}

/** Session ids are random, so the rows after a cursor are a random sample. */
function nextSample({ sessions }: Context, usage: Usage, prefix: string): [string, Row][] {
  const cursor = usage.sampled ?? '';
  const sample: [string, Row][] = [];
  let chars = 0;
  for (const bounds of [{ gt: cursor }, { lte: cursor }])
    for (const [id, row] of sessions.entries({ prefix, ...bounds })) {
      sample.push([(usage.sampled = id), row]);
      if (sample.length === PAGE_ROWS || (chars += row.value.length) > PAGE_BYTES) return sample;
    }
  return sample;
}
