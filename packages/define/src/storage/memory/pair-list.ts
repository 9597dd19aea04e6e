import { HEADER_WORDS, wordOffset } from './arena.js';
import type { Versions } from './versions.js';

/** The word of the header that has the number of pairs. */
export const COUNT = 1;
const PAIR_BYTES = 8;

/** A block with pairs of words, as its writer sees it. The first change in each version copies it. */
export class PairList {
  /** The address of the block, or 0 before the first pair. */
  address = 0;
  count = 0;
  private capacity = 0;
  private born = 0;

  constructor(private readonly versions: Versions) {}

  first(index: number): number {
    return this.versions.arena.word(this.address, HEADER_WORDS + 2 * index);
  }

  second(index: number): number {
    return this.versions.arena.word(this.address, HEADER_WORDS + 2 * index + 1);
  }

  set(index: number, first: number, second: number): void {
    this.reserve(this.count);
    const { words } = this.versions.arena.chunkOf(this.address);
    const pair = wordOffset(this.address) + HEADER_WORDS + 2 * index;
    words[pair] = first;
    words[pair + 1] = second;
  }

  insert(index: number, first: number, second: number): void {
    this.reserve(this.count + 1);
    this.move(index, 1);
    this.set(index, first, second);
  }

  remove(index: number, count = 1): void {
    this.reserve(this.count);
    this.move(index + count, -count);
  }

  retire(): void {
    if (this.address !== 0) this.versions.retire(this.address, this.born);
    this.address = this.count = this.capacity = this.born = 0;
  }

  /** Moves the pairs from this one on. */
  private move(from: number, by: number): void {
    const { words } = this.versions.arena.chunkOf(this.address);
    const start = wordOffset(this.address) + HEADER_WORDS;
    if (from < this.count)
      words.copyWithin(start + 2 * (from + by), start + 2 * from, start + 2 * this.count);
    words[start - HEADER_WORDS + COUNT] = this.count += by;
  }

  /** Makes the block writable, with room for this number of pairs. */
  private reserve(pairs: number): void {
    const { versions, address, count } = this;
    const isOwn = this.born === versions.current;
    if (isOwn && pairs <= this.capacity) return;
    this.capacity = isOwn ? 2 * pairs : pairs + 1;
    this.address = versions.allocate(PAIR_BYTES * this.capacity);
    const { words } = versions.arena.chunkOf(this.address);
    const to = wordOffset(this.address);
    words[to + COUNT] = count;
    if (address !== 0) {
      const source = versions.arena.chunkOf(address).words;
      const from = wordOffset(address);
      const end = HEADER_WORDS + 2 * count;
      for (let at = HEADER_WORDS; at < end; at++) words[to + at] = source[from + at]!;
      versions.retire(address, this.born);
    }
    this.born = versions.current;
  }
}
