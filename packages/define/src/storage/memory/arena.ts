import { promptCollection } from './gc-pacer.js';

/*
 * Shared memory in chunks that never move, so that any thread can read what the ring's thread has written. An address
 * is the number of a chunk and the number of a granule in it, and 0 is no address. A block begins with a header of four
 * words, whose first belongs to the allocator.
 */

export const GRANULE_BYTES = 16;
export const HEADER_BYTES = 16;
export const HEADER_WORDS = 4;
export const GRANULE_BITS = 21;
export const MAX_CHUNK_BYTES = GRANULE_BYTES << GRANULE_BITS;
const GRANULE_MASK = (1 << GRANULE_BITS) - 1;

export interface Chunk {
  readonly bytes: Buffer;
  readonly words: Int32Array;
  readonly view: DataView;
}

/** One thread's view of the chunks. */
export class Arena {
  readonly chunks: Chunk[] = [];

  add(memory: SharedArrayBuffer): void {
    this.chunks.push({
      bytes: Buffer.from(memory),
      words: new Int32Array(memory),
      view: new DataView(memory),
    });
  }

  /** The chunks from this number on, for the arena of another thread. */
  memoryFrom(first: number): SharedArrayBuffer[] {
    return this.chunks.slice(first).map(({ words }) => words.buffer as SharedArrayBuffer);
  }

  has(address: number): boolean {
    return address >>> GRANULE_BITS < this.chunks.length;
  }

  chunkOf(address: number): Chunk {
    return this.chunks[address >>> GRANULE_BITS]!;
  }

  /** The word of a block with this index. */
  word(address: number, index: number): number {
    return this.chunkOf(address).words[wordOffset(address) + index]!;
  }

  setWord(address: number, index: number, value: number): void {
    this.chunkOf(address).words[wordOffset(address) + index] = value;
  }

  /** Called when this thread has dropped the arena, which a quiet thread would otherwise never collect. */
  abandon(): void {
    const bytes = this.chunks.reduce((sum, chunk) => sum + chunk.bytes.length, 0);
    if (bytes > MAX_CHUNK_BYTES) promptCollection();
  }
}

/** Where a block begins in the `words` of its chunk. */
export function wordOffset(address: number): number {
  return (address & GRANULE_MASK) << 2;
}

/** Where the contents of a block begin in the `bytes` of its chunk. */
export function contentOffset(address: number): number {
  return ((address & GRANULE_MASK) << 4) + HEADER_BYTES;
}
