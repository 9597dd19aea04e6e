import { HEADER_WORDS, wordOffset, type Arena } from './arena.js';
import { LOW } from './page-reader.js';
import { COUNT, PairList } from './pair-list.js';
import type { SearchKey } from './search-key.js';
import type { Versions } from './versions.js';

const MAX_LEAF_PAGES = 128;

/**
 * The words in the header of a root: the number of chunks that its version may use, and the low bits of that version.
 */
export const CHUNKS = 2;
export const STAMP = 3;

/** What a leaf lists of a page. */
interface Listed {
  readonly address: number;
  readonly delta: PairList | undefined;
}

/**
 * The pages of a store in the order of their keys, as a copy-on-write tree of two levels. A leaf has the text and the
 * delta of each page. The root has the first text of each leaf, and the leaf. So the address of a root is a snapshot.
 * The place of a page is the number of its leaf, and in the low byte its position there.
 */
export class Directory<Page extends Listed> {
  private readonly root: PairList;
  private readonly leaves: { readonly list: PairList; readonly pages: Page[] }[] = [];

  constructor(private readonly versions: Versions) {
    this.root = new PairList(versions);
  }

  get isEmpty(): boolean {
    return this.leaves.length === 0;
  }

  get length(): number {
    return this.leaves.reduce((sum, { pages }) => sum + pages.length, 0);
  }

  /** The place of the last page, or -1. */
  get lastPlace(): number {
    return this.before(this.leaves.length << 8);
  }

  /** The pages with these indexes, like `Array.prototype.slice`. */
  slice(from = 0, to = Infinity): Page[] {
    const found: Page[] = [];
    let first = 0;
    for (const { pages } of this.leaves) {
      if (first + pages.length > from && first < to)
        found.push(...pages.slice(Math.max(0, from - first), to - first));
      first += pages.length;
    }
    return found;
  }

  /** The index of a place among all pages. */
  indexOf(place: number): number {
    return this.leaves.slice(0, place >>> 8).reduce((sum, { pages }) => sum + pages.length, place & 0xff);
  }

  /** The place of the page for this key. The directory must not be empty. */
  find(key: SearchKey): number {
    return placeOf(this.versions.arena, this.root.address, key);
  }

  at(place: number): Page {
    return this.leaves[place >>> 8]!.pages[place & 0xff]!;
  }

  /** Returns -1 for the first place. */
  before(place: number): number {
    if ((place & 0xff) > 0 || place === 0) return place - 1;
    return place - 0x100 + this.leaves[(place >>> 8) - 1]!.pages.length - 1;
  }

  /** Replaces a page, or notes that its delta has moved. */
  set(place: number, page: Page): void {
    const { list, pages } = this.leaves[place >>> 8]!;
    list.set(place & 0xff, (pages[place & 0xff] = page).address, page.delta?.address ?? 0);
    this.changed(place >>> 8);
  }

  /** Inserts a page without a delta behind this place, which is -1 if there is none. Returns the new page's place. */
  insert(behind: number, page: Page): number {
    const { leaves, root } = this;
    if (leaves.length === 0) {
      leaves.push({ list: new PairList(this.versions), pages: [] });
      root.insert(0, 0, 0);
    }
    const place = behind + 1;
    const { list, pages } = leaves[place >>> 8]!;
    list.insert(place & 0xff, page.address, 0);
    pages.splice(place & 0xff, 0, page);
    if (pages.length > MAX_LEAF_PAGES) this.split(place >>> 8);
    this.changed(place >>> 8);
    // A split may have moved the page into the next leaf.
    return (place & 0xff) < pages.length ? place : place + 0x100 - pages.length;
  }

  remove(place: number): void {
    const at = place >>> 8;
    const { list, pages } = this.leaves[at]!;
    list.remove(place & 0xff);
    pages.splice(place & 0xff, 1);
    if (list.count > 0) return this.changed(at);
    list.retire();
    this.leaves.splice(at, 1);
    this.root.remove(at);
  }

  retire(): void {
    this.root.retire();
    for (const { list } of this.leaves) list.retire();
  }

  /** Completes the current version, and returns its root. */
  seal(): number {
    const { versions, root } = this;
    // Each version has a root of its own.
    this.changed(0);
    versions.arena.setWord(root.address, CHUNKS, versions.arena.chunks.length);
    versions.arena.setWord(root.address, STAMP, versions.current++);
    return root.address;
  }

  private split(at: number): void {
    const { list: lower, pages } = this.leaves[at]!;
    const upper = new PairList(this.versions);
    const half = lower.count >>> 1;
    for (let from = half; from < lower.count; from++)
      upper.insert(upper.count, lower.first(from), lower.second(from));
    lower.remove(half, upper.count);
    this.leaves.splice(at + 1, 0, { list: upper, pages: pages.splice(half) });
    this.root.insert(at + 1, upper.first(0), upper.address);
  }

  private changed(at: number): void {
    const { list } = this.leaves[at]!;
    this.root.set(at, list.first(0), list.address);
  }
}

/** The place of the page for this key, in the version with this root. */
export function placeOf(arena: Arena, root: number, key: SearchKey): number {
  const leaf = search(arena, root, key);
  return (leaf << 8) | search(arena, arena.word(root, HEADER_WORDS + 2 * leaf + 1), key);
}

/** The index of the last pair of a root or a leaf whose page does not begin above the key. */
function search(arena: Arena, list: number, key: SearchKey): number {
  const { words } = arena.chunkOf(list);
  const header = wordOffset(list);
  const pairs = header + HEADER_WORDS;
  let low = 0;
  for (let high = words[header + COUNT]! - 1; low < high;) {
    const middle = (low + high + 1) >>> 1;
    const text = words[pairs + 2 * middle]!;
    const chunk = arena.chunkOf(text);
    if (key.orderOf(chunk, chunk.words[wordOffset(text) + LOW]!) <= 0) low = middle;
    else high = middle - 1;
  }
  return low;
}
