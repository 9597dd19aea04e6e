import { createHash } from 'node:crypto';
import { bytes, rest } from '../codec/bytes.js';
import type { Codec, Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { Ring, Side } from './sides.js';

/**
 * The message ids of `replicateEntries` within the engine's service. Each message names the ring for which it was sent.
 */
export const MessageId = {
  announce: 0xfffe,
  parts: 0xffff,
  digests: 0xfffb,
  missing: 0xfffa,
  complete: 0xfff9,
} as const;

/**
 * Describes a node's state. `behind` is 1 if the node has not received the last ring's state yet: the other fields then
 * describe its previous state. `some` is 1 if it has entries that the others may have too.
 */
export const Announcement = struct({
  ring: Ring,
  side: Side,
  quorateIn: safeU64,
  time: f64,
  behind: u32,
  some: u32,
});
export type Announcement = Infer<typeof Announcement>;

/** A part of entry `index`, which has `total` bytes. */
const Part = struct({ index: u32, total: u32, offset: u32, size: u32, data: bytes('size') });
export type Part = Infer<typeof Part>;
/** A batch of parts. `count` is the total number of entries in the transfer. */
export const Parts = struct({ ring: Ring, count: u32, parts: list(Part) });
export type Parts = Infer<typeof Parts>;

/** The digests of the entries from `first` on. */
export const Digests = struct({ ring: Ring, count: u32, first: u32, digests: rest });
export type Digests = Infer<typeof Digests>;
export const DIGEST = 16;

/** The entries that a node lacks, as half-open index ranges [`from`, `to`). */
export const Missing = struct({ ring: Ring, ranges: list(struct({ from: u32, to: u32 })) });
export type Missing = Infer<typeof Missing>;

export const Complete = struct({ ring: Ring });
export type Complete = Infer<typeof Complete>;

export function encoded<T>(codec: Codec<T>, value: T): Uint8Array {
  const data = new Uint8Array(codec.size(value));
  codec.encode(value, new DataView(data.buffer), 0);
  return data;
}

export const Framed = struct({ size: u32, data: bytes('size') });

/** Yields each entry, encoded with a length prefix. */
export function* framed<T>(codec: Codec<T>, entries: readonly T[]): Iterable<Uint8Array> {
  for (const entry of entries) yield encoded(Framed, { data: encoded(codec, entry) });
}

export function digestOf(entry: Uint8Array): Uint8Array {
  return createHash('sha256').update(entry).digest().subarray(0, DIGEST);
}
