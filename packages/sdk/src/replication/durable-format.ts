import type { Codec, Infer } from '../codec/codec.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { CoterieError } from '../coterie-error.js';
import type { StoreRecord } from '../ports/durable-stores.js';
import { Stamp, decoded } from './standing.js';

export const FORMAT = 1;

/** Says which state the other records of a store are. */
export const Head = struct({
  format: u32,
  /** The version of the engine's messages whose codec the entries have. */
  wire: u32,
  stamp: Stamp,
  /** The number of changes since the ring of that epoch was synchronised. */
  position: safeU64,
  /** The agreed time. */
  time: f64,
  /** 1: a part of the state was in memory only. */
  partial: u32,
});
export type Head = Infer<typeof Head>;

export const HEAD_KEY = 'head';
/** Comes before the key of each entry. */
export const ENTRY = '/';

/** @throws CoterieError COTERIE_E_STATE_READ */
export function headOf(records: readonly StoreRecord[]): Head {
  const [key, bytes] = records.at(-1)!;
  const head = key === HEAD_KEY ? decoded(Head, bytes) : undefined;
  if (head?.format !== FORMAT) throw unreadable('its format is unknown');
  return head;
}

/** @throws CoterieError COTERIE_E_STATE_READ */
export function entryOf<T>(codec: Codec<T>, bytes: Uint8Array): T {
  const entry = codec.decode(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  if (!entry.ok) throw unreadable(entry.reason);
  return entry.value;
}

/** The files are intact, so they must not be replaced as damaged ones are. */
function unreadable(why: string): CoterieError {
  const message = `the durable state was written by another version of its engine, and cannot be read: ${why}`;
  return new CoterieError('COTERIE_E_STATE_READ', message);
}
