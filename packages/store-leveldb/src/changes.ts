import { RECORD_BYTES, SLICE_BYTES, type Change } from './database.js';
import { keyBytes } from './format.js';
import type { Tally } from './tally.js';

/**
 * LevelDB copies a batch whenever its size has doubled. Above this size, one copy would block the event loop for too
 * long.
 */
const LARGE_COMMIT_BYTES = 16 * 1024 * 1024;

type Value = Uint8Array | (() => Uint8Array) | undefined;

/** The changes of one commit. */
export class Changes {
  private readonly all: (readonly [key: string, value: Value])[] = [];
  bytes = 0;

  constructor(private readonly tally: Tally) {}

  get isLarge(): boolean {
    return this.bytes > LARGE_COMMIT_BYTES;
  }

  /** @param value undefined deletes the key */
  add(key: string, value: Value, bytes: number): void {
    this.all.push([key, value]);
    this.bytes += 2 * key.length + bytes;
  }

  keys(): Set<string> {
    return new Set(this.all.map(([key]) => key));
  }

  /** The tally has each change from its slice on. */
  *slices(): Generator<Change[], void> {
    let slice: Change[] = [];
    let cost = 0;
    for (const [key, given] of this.all) {
      if (cost >= SLICE_BYTES) {
        yield slice;
        [slice, cost] = [[], 0];
      }
      const change: Change = [keyBytes(key), typeof given === 'function' ? given() : given];
      this.tally.count(key, ...change);
      slice.push(change);
      cost += RECORD_BYTES + (change[1]?.length ?? 0);
    }
    if (slice.length > 0) yield slice;
  }
}
