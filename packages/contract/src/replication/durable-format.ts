import type { Codec, Infer } from '../codec/codec.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import type { StoreRecord } from '../ports/durable-stores.js';
import { decoded, extended } from './decoding.js';
import { encoded } from './entry-messages.js';
import { EpochId } from './epoch.js';
import { LogSummary } from './log-summary.js';

export const FORMAT = 1;

/** The metadata record of a store, which identifies the state in the other records. */
export const Head = extended(
  struct({
    format: u32,
    /** The wire version whose codec encoded the entries. */
    wire: u32,
    id: EpochId,
    /** The number of changes since the ring of that epoch was synchronised. */
    position: safeU64,
    /** The agreed time. */
    time: f64,
    /** 1 if a part of the state was in memory only. */
    partial: u32,
  }),
  'log',
  LogSummary,
);
export type Head = Infer<typeof Head>;

export const HEAD_KEY = 'head';
/** The prefix of each entry's key. */
export const ENTRY = '/';

/**
 * Yields the records of a backup. Its epoch is 0, so a backup that is restored by mistake loses against nodes that kept
 * running.
 */
export function* backupRecords<T>(
  head: Head,
  entries: Iterable<readonly [key: string, entry: T]>,
  codec: Codec<T>,
): Generator<StoreRecord, void> {
  for (const [key, entry] of entries) yield [ENTRY + key, encoded(codec, entry)];
  yield [HEAD_KEY, encoded(Head, { ...head, id: { ...head.id, epoch: 0 }, position: 0, partial: 0 })];
}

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

/** The error for intact files in an unknown format. Unlike damaged files, they must not be replaced. */
function unreadable(why: string): CoterieError {
  const message = `the durable state was written by another version of its engine, and cannot be read: ${why}`;
  return new CoterieError('COTERIE_E_STATE_READ', message);
}
