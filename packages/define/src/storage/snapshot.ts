import { HEADER_WORDS, wordOffset, type Arena } from './memory/arena.js';
import type { Cursor, Keyspace, Pair } from './keyspace.js';
import { placeOf } from './memory/directory.js';
import { PageReader } from './memory/page-reader.js';
import { COUNT } from './memory/pair-list.js';
import { SearchKey } from './memory/search-key.js';

const fromKey = new SearchKey();
const toKey = new SearchKey();

/** One version of a store. Any thread may read it for as long as the ring's thread holds that version. */
export class Snapshot implements Keyspace {
  /** Whether the version is still readable. A handler can leak an iterator beyond its own end. */
  isHeld = true;
  private readonly page: PageReader;

  /** @param root the address of the version's directory, or 0 for an empty store */
  constructor(
    readonly arena: Arena,
    readonly root: number,
  ) {
    this.page = new PageReader(arena);
  }

  get(key: string): string | undefined {
    if (this.root === 0) return undefined;
    return this.open(this.find(fromKey.set(key))).get(fromKey);
  }

  seek(from: string, to: string, reverse = false): Pair | undefined {
    if (this.root === 0) return undefined;
    const key = fromKey.set(reverse ? to : from);
    for (let place = this.find(key); place >= 0; place = this.beside(place, reverse)) {
      const pair = this.open(place).seek(key, reverse ? -1 : 1);
      if (pair !== undefined) return (reverse ? pair[0] >= from : pair[0] < to) ? pair : undefined;
    }
    return undefined;
  }

  /** The cursor decodes a page at a time, which is several times faster than a seek for each pair. */
  cursor(from: string, to: string, reverse = false): Cursor {
    const isEmpty = this.root === 0 || from >= to;
    const first = isEmpty ? -1 : this.find(fromKey.set(from));
    const last = isEmpty ? -1 : this.find(toKey.set(to));
    let place = reverse ? last : first;
    return new LineCursor(reverse, () => {
      if (place < 0) return undefined;
      const lines = this.open(place).merged(
        place === first ? fromKey.set(from) : undefined,
        place === last ? toKey.set(to) : undefined,
      );
      place = place === (reverse ? first : last) ? -1 : this.beside(place, reverse);
      return lines;
    });
  }

  /** Decodes no key: a page knows the number of its lines. */
  count(from: string, to: string): number {
    if (this.root === 0 || from >= to) return 0;
    const first = this.find(fromKey.set(from));
    const last = this.find(toKey.set(to));
    let count = 0;
    for (let place = first; place >= 0 && place <= last; place = this.beside(place, false))
      count += this.open(place).count(
        place === first ? fromKey : undefined,
        place === last ? toKey : undefined,
      );
    return count;
  }

  private find(key: SearchKey): number {
    this.checkHeld();
    return placeOf(this.arena, this.root, key);
  }

  /** The next place or the one before, or -1. */
  private beside(place: number, reverse: boolean): number {
    const { arena } = this;
    const leaf = place >>> 8;
    if (reverse) {
      if ((place & 0xff) > 0) return place - 1;
      return leaf === 0 ? -1 : ((leaf - 1) << 8) | (arena.word(this.leafAt(leaf - 1), COUNT) - 1);
    }
    if ((place & 0xff) + 1 < arena.word(this.leafAt(leaf), COUNT)) return place + 1;
    return leaf + 1 < arena.word(this.root, COUNT) ? (leaf + 1) << 8 : -1;
  }

  private leafAt(index: number): number {
    this.checkHeld();
    return this.arena.word(this.root, HEADER_WORDS + 2 * index + 1);
  }

  private checkHeld(): void {
    if (!this.isHeld) throw new TypeError('a table is read after its handler has returned');
  }

  private open(place: number): PageReader {
    const leaf = this.leafAt(place >>> 8);
    const { words } = this.arena.chunkOf(leaf);
    const pair = wordOffset(leaf) + HEADER_WORDS + 2 * (place & 0xff);
    return this.page.open(words[pair]!, words[pair + 1]!);
  }
}

class LineCursor implements Cursor {
  private lines = '';
  /** Where the next line begins, or in reverse where it ends. */
  private at = 0;

  /** @param nextPage returns undefined after the last one */
  constructor(
    private readonly reverse: boolean,
    private readonly nextPage: () => string | undefined,
  ) {}

  next(): Pair | undefined {
    const { reverse } = this;
    while (this.at === (reverse ? 0 : this.lines.length)) {
      const lines = this.nextPage();
      if (lines === undefined) return undefined;
      this.lines = lines;
      this.at = reverse ? lines.length : 0;
    }
    const { lines, at } = this;
    const start = reverse ? lines.lastIndexOf('\n', at - 2) + 1 : at;
    const tab = lines.indexOf('\t', start);
    const end = lines.indexOf('\n', tab);
    this.at = reverse ? start : end + 1;
    return [lines.slice(start, tab), lines.slice(tab + 1, end)];
  }
}
