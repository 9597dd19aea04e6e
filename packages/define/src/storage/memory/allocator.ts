import {
  GRANULE_BITS,
  GRANULE_BYTES,
  HEADER_BYTES,
  MAX_CHUNK_BYTES,
  wordOffset,
  type Arena,
} from './arena.js';

/*
 * The first word of a block has its size in granules and two flags. A free block also has its links, and its size in
 * its last word.
 */
const FREE = 1;
const FOLLOWS_FREE = 2;
const FLAG_BITS = 2;
const NEXT = 1;
const PREVIOUS = 2;

const FIRST_CHUNK_BYTES = 32 * 1024;
const MAX_CHUNKS = 2 ** (31 - GRANULE_BITS);
/** Each power of two is divided into 2 ** this many size classes. */
const CLASS_BITS = 4;
const CLASSES = (GRANULE_BITS + 1) << CLASS_BITS;

/**
 * Allocates the blocks of an arena in constant time, with segregated free lists and immediate coalescing, as TLSF does.
 */
export class Allocator {
  /** The bytes of all blocks in use, with their headers. */
  usedBytes = 0;
  /** The first free block of each size class, and a bit for each class that has one. */
  private readonly lists = new Int32Array(CLASSES);
  private readonly filled = new Int32Array(Math.ceil(CLASSES / 32));

  constructor(private readonly arena: Arena) {}

  /** @throws RangeError for more than a chunk can hold */
  allocate(contentBytes: number): number {
    const { arena } = this;
    const size = Math.ceil((HEADER_BYTES + contentBytes) / GRANULE_BYTES);
    const address = this.find(size) || this.grow(size);
    const found = arena.word(address, 0) >>> FLAG_BITS;
    this.unlink(address, found);
    arena.setWord(address, 0, size << FLAG_BITS);
    if (found > size) this.link(address + size, found - size);
    else arena.setWord(address + size, 0, arena.word(address + size, 0) & ~FOLLOWS_FREE);
    this.usedBytes += size * GRANULE_BYTES;
    return address;
  }

  free(address: number): void {
    const { arena } = this;
    const head = arena.word(address, 0);
    let size = head >>> FLAG_BITS;
    this.usedBytes -= size * GRANULE_BYTES;
    const next = arena.word(address + size, 0);
    if (next & FREE) {
      this.unlink(address + size, next >>> FLAG_BITS);
      size += next >>> FLAG_BITS;
    }
    if (head & FOLLOWS_FREE) {
      const before = arena.word(address, -1);
      this.unlink((address -= before), before);
      size += before;
    }
    this.link(address, size);
  }

  /** A free block of at least this size, or 0. */
  private find(size: number): number {
    const { lists, filled } = this;
    const own = classOf(size);
    if (own >= CLASSES) return 0;
    const first = lists[own]!;
    if (first !== 0 && this.arena.word(first, 0) >>> FLAG_BITS >= size) return first;
    for (let at = (own + 1) >>> 5, mask = -1 << (own + 1); at < filled.length; at++, mask = -1) {
      const bits = filled[at]! & mask;
      if (bits !== 0) return lists[32 * at + 31 - Math.clz32(bits & -bits)]!;
    }
    return 0;
  }

  /**
   * Adds a chunk, and returns its one free block. The first and the last granule stay in use, so that no block merges
   * across them.
   */
  private grow(size: number): number {
    const { arena } = this;
    const number = arena.chunks.length;
    const needed = (size + 2) * GRANULE_BYTES;
    if (needed > MAX_CHUNK_BYTES || number === MAX_CHUNKS)
      throw new RangeError(`the store has no room for an entry of ${size * GRANULE_BYTES} bytes`);
    const bytes = Math.max(needed, Math.min(MAX_CHUNK_BYTES, FIRST_CHUNK_BYTES * 2 ** number));
    arena.add(new SharedArrayBuffer(bytes));
    const address = (number << GRANULE_BITS) + 1;
    this.link(address, bytes / GRANULE_BYTES - 2);
    return address;
  }

  private link(address: number, size: number): void {
    const { arena, lists } = this;
    const sizeClass = classOf(size);
    const next = lists[sizeClass]!;
    const { words } = arena.chunkOf(address);
    const start = wordOffset(address);
    const end = wordOffset(address + size);
    words[start] = (size << FLAG_BITS) | FREE;
    words[start + NEXT] = next;
    words[start + PREVIOUS] = 0;
    words[end - 1] = size;
    words[end]! |= FOLLOWS_FREE;
    if (next !== 0) arena.setWord(next, PREVIOUS, address);
    lists[sizeClass] = address;
    this.filled[sizeClass >>> 5]! |= 1 << sizeClass;
  }

  private unlink(address: number, size: number): void {
    const { arena } = this;
    const { words } = arena.chunkOf(address);
    const start = wordOffset(address);
    const next = words[start + NEXT]!;
    const previous = words[start + PREVIOUS]!;
    if (next !== 0) arena.setWord(next, PREVIOUS, previous);
    if (previous !== 0) return arena.setWord(previous, NEXT, next);
    const sizeClass = classOf(size);
    this.lists[sizeClass] = next;
    if (next === 0) this.filled[sizeClass >>> 5]! &= ~(1 << sizeClass);
  }
}

/** Every size of a higher class is larger than this one. */
function classOf(size: number): number {
  const shift = 31 - Math.clz32(size) - CLASS_BITS;
  return shift <= 0 ? size : (shift << CLASS_BITS) + (size >>> shift);
}
