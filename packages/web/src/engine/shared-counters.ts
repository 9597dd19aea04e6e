/*
 * The counts of a full limiter in the format of 0.1.7 and 0.1.8. Each prefix has buckets of its own, so their total size
 * has no bound. They are always read, but written only while the ring has a node that cannot read compact counts.
 *
 * A bucket has slots, each with the exact count of one key, and shared counters. If it runs out of slots, the lowest
 * count moves to the counters, so a flood displaces its own keys first. The counters of one period, which is as long as
 * a window, also count during the next. So each hit counts for at least a window.
 *
 * Nodes of 0.1.7 read only the counters, so a hit in a slot is added there too. A second array counts those hits,
 * and this release subtracts it.
 */
import { createHash } from 'node:crypto';
import { budgetOf } from './budgets.js';
import { put, saveBucket } from './rows.js';
import { live, type Context, type Count, type Reading, type Slot } from './tables.js';

const BUCKETS = 1024;
const COUNTERS_IN_ROW = 64;
const MAX_SLOTS = 64;
/** An upper bound of a slot's size, so that the slots of one scope fit into the limiter's budget. */
const SLOT_BYTES = 40;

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

export function addSharedHit(context: Context, id: string, windowMs: number): void {
  const { usage, rng, now } = context;
  if (!usage.has('salt')) usage.set('salt', rng.below(2 ** 31));
  const place = placeOf(context, id)!;
  const period = Math.floor(now / windowMs);
  const old = countersOf(context, place, period);
  const counters = Array.from({ length: 2 * COUNTERS_IN_ROW }, (_, at) => old[at] ?? 0);
  for (const half of [0, COUNTERS_IN_ROW]) counters[half + (place.fingerprint % COUNTERS_IN_ROW)]!++;
  const slots = slotsOf(context, place);
  const own = slots.find(([key]) => key === place.fingerprint);
  if (own !== undefined) own[1]++;
  else {
    const capacity = Math.min(MAX_SLOTS, Math.max(1, budgetOf(context, 'hits') / BUCKETS / SLOT_BYTES));
    if (slots.length >= capacity) {
      const lowest = slots.reduce((a, b) => (b[1] < a[1] ? b : a));
      slots.splice(slots.indexOf(lowest), 1);
      counters[lowest[0] % COUNTERS_IN_ROW]! += lowest[1];
    }
    slots.push([place.fingerprint, 1, now + windowMs]);
  }
  put(context, 'hits', rowOf(place, period), { value: counters, expires: (period + 2) * windowMs });
  saveBucket(context, rowOf(place, 'slots'), slots);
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
