import type { Codec } from '../codec/codec.js';
import type { StoreBatch } from '../ports/durable-stores.js';
import { ENTRY } from './durable-format.js';

export type Keyed<T> = readonly [key: string, entry: T];

/** The maximum number of keys, and of entry bytes, per step. */
const AT_ONCE = 5000;
const BYTES_AT_ONCE = 1024 * 1024;
const SIZED_BYTES_AT_ONCE = 4 * BYTES_AT_ONCE;
const BLOCK = 32 * 1024;
const MAX_EXCESS_KEYS = 100_000;

/** Computes the changes that bring a store up to date. Entries are immutable, so they are compared by identity. */
export class DurableDiff<T> {
  /** The contents of the store once {@link unwritten} is committed. */
  private stored = new Map<string, T | undefined>();
  /** The changes that no commit has stored yet. An undefined value is a deletion. */
  private readonly unwritten = new Map<string, T | undefined>();
  private block = new DataView(new ArrayBuffer(0));
  private filled = 0;

  /** Records an entry that was read from the store. `entry` is undefined if it must be rewritten. */
  loaded(key: string, entry: T | undefined): void {
    this.stored.set(key, entry);
  }

  /** Whether failed commits have left many more keys to write or delete than the state has. */
  get isOvergrown(): boolean {
    return this.unwritten.size > this.stored.size + MAX_EXCESS_KEYS;
  }

  take(changes: ReadonlyMap<string, T | undefined>): void {
    for (const [key, entry] of changes) {
      this.unwritten.set(key, entry);
      if (entry === undefined) this.stored.delete(key);
      else this.stored.set(key, entry);
    }
  }

  /** Like {@link take}, but compares the whole state. Calls `release` for each entry that the store has already. */
  *compare(entries: readonly Keyed<T>[], release?: (entry: T) => void): Generator<undefined, void> {
    const before = this.stored;
    this.stored = new Map();
    let count = 0;
    for (const [key, entry] of entries) {
      this.stored.set(key, entry);
      if (before.get(key) !== entry) this.unwritten.set(key, entry);
      else release?.(entry);
      if (++count % AT_ONCE === 0) yield;
    }
    for (const key of before.keys()) {
      if (!this.stored.has(key)) this.unwritten.set(key, undefined);
      if (++count % AT_ONCE === 0) yield;
    }
  }

  *fill(batch: StoreBatch, codec: Codec<T>): Generator<undefined, void> {
    let work = 0;
    let encodedBytes = 0;
    for (const [key, entry] of this.unwritten) {
      work += 1 / AT_ONCE;
      if (entry === undefined) batch.delete(ENTRY + key);
      else if (encodedBytes > BYTES_AT_ONCE && batch.defer !== undefined) {
        const size = codec.size(entry);
        batch.defer(ENTRY + key, size, () => this.encoded(codec, entry));
        work += size / SIZED_BYTES_AT_ONCE;
      } else {
        const bytes = this.encoded(codec, entry);
        batch.put(ENTRY + key, bytes);
        encodedBytes += bytes.length;
        work += bytes.length / BYTES_AT_ONCE;
      }
      if (work < 1) continue;
      work = 0;
      yield;
    }
  }

  /** Called after a successful commit. Calls `release` for each entry that it wrote. */
  committed(release?: (entry: T) => void): void {
    if (release !== undefined)
      for (const entry of this.unwritten.values()) if (entry !== undefined) release(entry);
    this.unwritten.clear();
  }

  /** Entries share blocks, because an ArrayBuffer for each costs more than encoding it. */
  encoded<V>(codec: Codec<V>, entry: V): Uint8Array {
    const size = codec.size(entry);
    if (this.filled + size > this.block.byteLength) {
      this.block = new DataView(new ArrayBuffer(Math.max(size, BLOCK)));
      this.filled = 0;
    }
    const at = this.filled;
    this.filled += Math.ceil(size / 8) * 8;
    codec.encode(entry, this.block, at);
    return new Uint8Array(this.block.buffer, at, size);
  }
}
