import { checksum } from './format.js';

/** More than LevelDB adds to a record in a table. */
const OVERHEAD_BYTES = 32;

/** The sum of the checksums of a store's records, and the space that they need. */
export class Tally {
  sum = 0;
  bytes = 0;
  private readonly records = new Map<string, { readonly sum: number; readonly bytes: number }>();

  /** @param value undefined: the record is deleted */
  count(key: string, encodedKey: Uint8Array, value: Uint8Array | undefined): void {
    const before = this.records.get(key);
    const after = value && {
      // Signed, so that V8 keeps it unboxed.
      sum: checksum(encodedKey, value) | 0,
      // The index of a table may repeat the key.
      bytes: OVERHEAD_BYTES + 2 * encodedKey.length + value.length,
    };
    this.sum = (this.sum - (before?.sum ?? 0) + (after?.sum ?? 0)) >>> 0;
    this.bytes += (after?.bytes ?? 0) - (before?.bytes ?? 0);
    if (after === undefined) this.records.delete(key);
    else this.records.set(key, after);
  }
}
