/*
 * A full limiter evicts no count, because a flood of keys would then reset that of an attacker. Further keys of all
 * prefixes are hashed, with a salt, into buckets of a fixed size instead. A key's count can be too high, but never too low.
 *
 * Each prefix has a lane. In a bucket, a lane has slots, each with the hits of one key, and a base count that applies to
 * all of the lane's keys. When the bucket is full, the lane with the most slots moves the same number of hits from each
 * slot to its base count, which frees the slots with the lowest count. So a flood raises only the counts of its own lane.
 */
import { createHash } from 'node:crypto';
import { compactBudgetOf } from './budgets.js';
import { saveBucket } from './rows.js';
import { sharedPrefix } from './shared-counters.js';
import { live, type Context, type Count, type Entry, type Layout, type Reading } from './tables.js';
import { bytesOf } from './usage.js';

// With 1 MiB of compact counts, every 30,000 requests in a flood lower the limit of each affected key by about one
// request. A hit stays in the base count for at most two windows, and neither `decrement` nor `resetKey` removes it. A
// prefix that uses less than an equal share of the space keeps exact counts, so a flood through one limiter does not
// affect it. Up to 32 prefixes have a base count of their own. Any further prefixes share one base count, and
// `resetAll` does not reset their compact counts.

/** Each hit rewrites a whole bucket, so buckets stay small. This size holds about 120 entries. */
const BUCKET_BYTES = 4096;
/** The base counts of this many lanes fit into a bucket. All further prefixes share one lane. */
const MAX_LANES = 32;
const SHARED_LANE = 0;
/** The fingerprint that marks a part of a base count. No key has it. */
const BASE = 0;
const LAYOUT = 'layout';

/** A key's bucket, with a copy of the entries that still count. */
interface Place {
  readonly row: string;
  readonly lane: number;
  readonly fingerprint: number;
  readonly entries: Entry[];
  readonly slot: Entry | undefined;
}

export function compactCount(context: Reading, id: string): Count | undefined {
  const layout = layoutOf(context);
  if (layout === undefined) return undefined;
  const { lane, entries, slot } = placeOf(context, layout, id);
  const parts = entries.filter((entry) => entry === slot || (entry[0] === lane && entry[1] === BASE));
  if (parts.length === 0) return undefined;
  const used = parts.reduce((sum, [, , hits]) => sum + hits, 0);
  return { used, expires: slot?.[3] ?? lastExpiry(parts), hasSlot: slot !== undefined };
}

export function addCompactHit(context: Context, id: string, windowMs: number): void {
  const { compact, rng, now } = context;
  const budget = compactBudgetOf(context);
  if (layoutOf(context) === undefined) {
    const buckets = Math.max(1, Math.floor(budget / BUCKET_BYTES));
    compact.set(LAYOUT, { salt: rng.below(2 ** 31), buckets, lanes: {}, expires: now });
  }
  const layout = compact.get(LAYOUT)!;
  const prefix = sharedPrefix(id);
  if (!(prefix in layout.lanes) && Object.keys(layout.lanes).length < MAX_LANES) assignLane(layout, prefix);
  const { row, lane, fingerprint, entries, slot } = placeOf(context, layout, id);
  if (slot === undefined) entries.push([lane, fingerprint, 1, Math.ceil(now + windowMs)]);
  else slot[2]++;
  const kept = shrink(entries, Math.min(BUCKET_BYTES, budget / layout.buckets), row, now);
  saveBucket(context, row, kept);
  // The margin saves a write of the layout for most hits.
  if (lastExpiry(kept) > layout.expires) layout.expires = lastExpiry(kept) + windowMs;
}

/** Takes hits from a key's slot, and returns whether it has one. The base count may belong to other keys, and stays. */
export function returnCompactHits(context: Context, id: string, hits: number): boolean {
  const layout = layoutOf(context);
  const place = layout && placeOf(context, layout, id);
  if (place?.slot === undefined) return false;
  place.slot[2] -= hits;
  saveBucket(context, place.row, place.entries.filter(hasHits));
  return true;
}

/** Resets the counts of a prefix by giving it a new lane. The shared lane keeps its counts. */
export function resetCompactCounts(context: Context, prefix: string): void {
  const layout = context.compact.get(LAYOUT);
  if (layout !== undefined && Object.hasOwn(layout.lanes, prefix)) assignLane(layout, prefix);
}

function shrink(entries: Entry[], maxBytes: number, row: string, now: number): Entry[] {
  while (bytesOf(row, entries) > maxBytes) {
    const slotsByLane = new Map<number, Entry[]>();
    for (const entry of entries)
      if (entry[1] !== BASE) slotsByLane.set(entry[0], [...(slotsByLane.get(entry[0]) ?? []), entry]);
    const [largest] = [...slotsByLane].sort(([, a], [, b]) => b.length - a.length);
    if (largest === undefined) break;
    const [lane, slots] = largest;
    const moved = Math.min(...slots.map(([, , hits]) => hits));
    for (const slot of slots) slot[2] -= moved;
    // Moved hits count until all their windows have ended. A new part lasts twice as long, so that it can take later hits.
    const end = lastExpiry(slots);
    const base = entries.find(([each, key, , expires]) => each === lane && key === BASE && expires >= end);
    if (base === undefined) entries.push([lane, BASE, moved, Math.ceil(2 * end - now)]);
    else base[2] += moved;
    entries = entries.filter(hasHits);
  }
  return entries;
}

function assignLane({ lanes }: Layout, prefix: string): void {
  lanes[prefix] = Math.max(SHARED_LANE, ...Object.values(lanes)) + 1;
}

/** Returns undefined if all buckets have expired. The next layout may then have another number of them. */
function layoutOf({ compact, now }: Reading): Readonly<Layout> | undefined {
  const layout = compact.get(LAYOUT);
  return layout !== undefined && layout.expires > now ? layout : undefined;
}

function placeOf({ hits, now }: Reading, { salt, buckets, lanes }: Readonly<Layout>, id: string): Place {
  const hash = createHash('sha256').update(`${salt} ${id}`).digest();
  // No scope contains this character, so the row belongs to no prefix.
  const row = `@${hash.readUInt16BE(0) % buckets}`;
  const lane = lanes[sharedPrefix(id)] ?? SHARED_LANE;
  const fingerprint = hash.readUInt32LE(2) + 1;
  const inUse = new Set([SHARED_LANE, ...Object.values(lanes)]);
  const entries = ((live(hits, row, now)?.value ?? []) as Entry[])
    .filter(([each, , , expires]) => expires > now && inUse.has(each))
    .map((entry): Entry => [...entry]);
  const slot = entries.find(([each, key]) => each === lane && key === fingerprint);
  return { row, lane, fingerprint, entries, slot };
}

function hasHits([, , hits]: Entry): boolean {
  return hits > 0;
}

function lastExpiry(entries: readonly Entry[]): number {
  return Math.max(...entries.map(([, , , expires]) => expires));
}
