import { RECORD_BYTES, SLICE_BYTES, type Change } from './database.js';
import { keyBytes } from './format.js';
import type { Tally } from './tally.js';

/**
 * LevelDB copies a batch whenever its size has doubled. Above this size, one copy would block the event loop for too
 * long.
 */
const LARGE_COMMIT_BYTES = 16 * 1024 * 1024;

/** Up to this many changes, one call into LevelDB is cheaper than a chained batch. */
const SMALL_COMMIT_CHANGES = 16;

type Value = Uint8Array | (() => Uint8Array) | undefined;

/** The changes of one commit. */
export class Changes {
  private readonly all: (readonly [key: string, value: Value])[] = [];
  bytes = 0;

  constructor(private readonly tally: Tally) {}

  get isLarge(): boolean {
    return this.bytes > LARGE_COMMIT_BYTES;
  }

  get isSmall(): boolean {
    return this.all.length <= SMALL_COMMIT_CHANGES && this.bytes < SLICE_BYTES;
  }

  /** @param value undefined deletes the key */
  add(key: string, value: Value, bytes: number): void {
    this.all.push([key, value]);
    this.bytes += 2 * key.length + bytes;
  }

  keys(): Set<string> {
    return new Set(this.all.map(([key]) => key));
  }

  /** All changes at once, instead of {@link slices}. */
  asOneSlice(): Change[] {
    return this.all.map(([key, value]) => this.counted(key, value));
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
      const change = this.counted(key, given);
      slice.push(change);
      cost += RECORD_BYTES + (change[1]?.length ?? 0);
    }
    if (slice.length > 0) yield slice;
  }

  private counted(key: string, given: Value): Change {
    const bytes = keyBytes(key);
    const value = typeof given === 'function' ? given() : given;
    this.tally.count(key, bytes, value);
    return [bytes, value];
  }
}
