import { struct, u32, type StoreRecord } from '@coterie/sdk';
import { encode, keyBytes } from './format.js';

/** A backup is this line, frames, and the SHA-256 of both. */
export const MAGIC = Buffer.from('coterie backup 1\n');
export const HASH = 'sha256';

/** The key of a frame `store` is the name of an engine, whose records follow. */
export const Kind = { end: 0, store: 1, record: 2 } as const;
export const Frame = struct({ kind: u32, keySize: u32, valueSize: u32 });
export const FRAME_SIZE = 12;
const NOTHING = new Uint8Array();

/** The bytes of a backup without its hash. Stores without records are left out. */
export function* backupParts(
  stores: ReadonlyMap<string, Iterable<StoreRecord>>,
): Generator<Uint8Array, void> {
  yield MAGIC;
  for (const [name, records] of stores) {
    let named = false;
    for (const [key, value] of records) {
      if (!named) yield* frame(Kind.store, name, NOTHING);
      named = true;
      yield* frame(Kind.record, key, value);
    }
  }
  yield* frame(Kind.end, '', NOTHING);
}

/** The size of a backup without any store, and without its hash. */
export const EMPTY_BACKUP = MAGIC.length + FRAME_SIZE;

function frame(kind: number, key: string, value: Uint8Array): Uint8Array[] {
  const bytes = keyBytes(key);
  return [encode(Frame, { kind, keySize: bytes.length, valueSize: value.length }), bytes, value];
}
