/*
 * Reads the counts that a full limiter of 0.1.7 or 0.1.8 has stored. The engine adds no hits in this format.
 *
 * Each prefix has buckets of its own. A bucket has slots, each with the exact count of one key, and a row of shared
 * counters for each period, which is as long as a window. The counters of one period also count during the next.
 *
 * A counter's value in the first half of such a row, minus its value in the second half if there is one, is the number
 * of hits that no slot holds.
 */
import { createHash } from 'node:crypto';
import { saveBucket } from './rows.js';
import { live, type Context, type Count, type Reading, type Slot } from './tables.js';

const BUCKETS = 1024;
const COUNTERS_IN_ROW = 64;

interface Place {
  readonly bucket: number;
  readonly prefix: string;
  /** Its remainder by `COUNTERS_IN_ROW` is the key's counter. */
  readonly fingerprint: number;
}

/** The prefix of the buckets' rows for the scope of an id. No scope contains this character. */
export function sharedPrefix(id: string): string {
  return `${id.slice(0, id.indexOf(' '))}#`;
}

/** The count of a key that has no row, and the end of its window. Undefined if it is 0. */
export function sharedCount(context: Reading, id: string, windowMs: number): Count | undefined {
  const place = placeOf(context, id);
  if (place === undefined) return undefined;
  const at = place.fingerprint % COUNTERS_IN_ROW;
  const period = Math.floor(context.now / windowMs);
  const [previous = 0, current = 0] = [period - 1, period].map((each) => {
    const counters = countersOf(context, place, each);
    return (counters[at] ?? 0) - (counters[COUNTERS_IN_ROW + at] ?? 0);
  });
  const [, own = 0, end] = slotsOf(context, place).find(([key]) => key === place.fingerprint) ?? [];
  const used = own + previous + current;
  const expires = end ?? (period + (current > 0 ? 2 : 1)) * windowMs;
  return used === 0 ? undefined : { used, expires, hasSlot: end !== undefined };
}

/** Takes hits from a key's slot. The shared counters keep theirs, which may belong to another key. */
export function returnSharedHits(context: Context, id: string, hits: number): void {
  const place = placeOf(context, id);
  const slots = place === undefined ? [] : slotsOf(context, place);
  const own = slots.find(([key]) => key === place!.fingerprint);
  if (own === undefined) return;
  own[1] -= hits;
  if (own[1] <= 0) slots.splice(slots.indexOf(own), 1);
  saveBucket(context, rowOf(place!, 'slots'), slots);
}

function countersOf({ hits, now }: Reading, place: Place, period: number): readonly number[] {
  return (live(hits, rowOf(place, period), now)?.value ?? []) as number[];
}

/** Returns a copy of the slots whose windows have not ended. */
function slotsOf({ hits, now }: Reading, place: Place): Slot[] {
  const slots = (hits.get(rowOf(place, 'slots'))?.value ?? []) as Slot[];
  return slots.filter(([, , expires]) => expires > now).map((slot) => [...slot]);
}

function rowOf({ prefix, bucket }: Place, part: number | 'slots'): string {
  return `${prefix}${part} ${bucket}`;
}

/** Undefined if no hit was ever stored in this format. */
function placeOf({ usage }: Reading, id: string): Place | undefined {
  const salt = usage.get('salt');
  if (salt === undefined) return undefined;
  const hash = createHash('sha256').update(`${salt} ${id}`).digest();
  return {
    prefix: sharedPrefix(id),
    bucket: hash.readUInt16BE(0) % BUCKETS,
    fingerprint: hash.readUInt32LE(2),
  };
}
