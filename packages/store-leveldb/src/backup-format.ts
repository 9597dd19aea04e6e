import { struct, u32, type StoreRecord } from '@coterie/sdk';
import { decode, encode, keyBytes, keyText } from './format.js';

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

/** @throws Error if the first line of a backup cannot have these bytes at this offset */
export function checkBeginning(bytes: Uint8Array, offset: number): void {
  const expected = MAGIC.subarray(offset, offset + bytes.length);
  if (!expected.equals(bytes.subarray(0, expected.length))) throw new Error('it does not begin as a backup');
}

/**
 * Reads a backup up to its hash.
 * @param take returns this many bytes, or throws
 * @throws Error with what is wrong
 */
export function parseBackup(take: (size: number) => Uint8Array): Map<string, StoreRecord[]> {
  checkBeginning(take(MAGIC.length), 0);
  const stores = new Map<string, StoreRecord[]>();
  for (let records: StoreRecord[] | undefined; ;) {
    const { kind, keySize, valueSize } = decode(Frame, take(FRAME_SIZE))!;
    if (kind === Kind.end) return stores;
    if (keySize % 2 !== 0) throw new Error('it is damaged');
    const key = keyText(take(keySize));
    const value = take(valueSize);
    // The name becomes that of a file.
    if (kind === Kind.store && /^[a-z][a-z0-9-]{1,39}$/.test(key)) stores.set(key, (records = []));
    else if (kind === Kind.record && records !== undefined) records.push([key, value]);
    else throw new Error('it is damaged');
  }
}
