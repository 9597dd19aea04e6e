import { GRANULE_BITS, contentOffset } from './memory/arena.js';
import { EntryKind } from './entry.js';
import { LINES, LOW, SLOTS, type PageReader } from './memory/page-reader.js';
import { PairList } from './memory/pair-list.js';
import type { SearchKey } from './memory/search-key.js';
import { StoredText, type Block } from './memory/stored-text.js';
import type { Versions } from './memory/versions.js';

const KIND = String.fromCharCode(EntryKind.page);
/** Members must make the same pages of the same writes, so this number belongs to the format. */
export const PAGE_CHARS = 4096;

/**
 * A range of keys, as the ring's thread keeps it: an immutable text with a sorted line for each key, and the writes
 * since then.
 */
export class Page {
  /** The least key of the page's range. */
  readonly low: string;
  /** The text has all writes up to this log sequence number. */
  readonly lsn: number;
  /** The length of the text in UTF-16 units. The stored format splits and merges pages by this, and not by bytes. */
  readonly chars: number;
  readonly address: number;
  /** Where the text is stored. Undefined once the page is retired. */
  block: Block | undefined;
  /** Later writes: see `PageReader`. */
  delta: PairList | undefined;
  /** Characters of the text that the delta is known to have made obsolete. */
  garbage = 0;

  /** @param inherited the entry's block, if it already has one in this arena */
  constructor(
    private readonly versions: Versions,
    entry: StoredText,
    text: string,
    inherited?: Block,
  ) {
    const lowAt = text.indexOf(' ') + 1;
    this.low = detached(text.slice(lowAt, text.indexOf('\n')));
    this.lsn = parseInt(text.slice(1, 18), 10);
    this.chars = text.length;
    this.block = inherited ?? store(versions, entry, text, lowAt);
    this.address = this.block.address;
  }

  get entry(): StoredText {
    return this.block!.entry;
  }

  static of(versions: Versions, low: string, lsn: number, lines: string): Page {
    const text = pageText(low, lsn, lines);
    return new Page(versions, new StoredText(text), text);
  }

  openIn(reader: PageReader): PageReader {
    return reader.open(this.address, this.delta?.address ?? 0);
  }

  /** Adds a write to the delta: the line at this offset in the chunk of a log entry. */
  write(reader: PageReader, key: SearchKey, logEntry: number, offset: number): void {
    const delta = (this.delta ??= new PairList(this.versions));
    const index = this.openIn(reader).findWrite(key);
    if (index >= 0) delta.set(index, logEntry >>> GRANULE_BITS, offset);
    else delta.insert(~index, logEntry >>> GRANULE_BITS, offset);
  }

  /** Frees a page that others have replaced. The log may still refer to the page, but must not keep its memory. */
  retire(): void {
    StoredText.retire(this.versions, this.block!);
    this.delta?.retire();
    this.block = this.delta = undefined;
  }
}

export function pageText(low: string, lsn: number, lines: string): string {
  return `${KIND}${lsn} ${low}\n${lines}`;
}

export function pageKey(low: string): string {
  return `p${low}`;
}

export function firstKeyOf(lines: string): string {
  return lines.slice(0, lines.indexOf('\t'));
}

/** Divides sorted lines among pages, of which the first begins at `low`. */
export function cutIntoPages(low: string, lines: string): (readonly [low: string, lines: string])[] {
  const pages: (readonly [string, string])[] = [];
  for (let from = 0; ;) {
    let to =
      lines.length - from <= 1.5 * PAGE_CHARS ? lines.length : lines.lastIndexOf('\n', from + PAGE_CHARS) + 1;
    // A long line has a page of its own.
    if (to === from) to = lines.indexOf('\n', from) + 1;
    const part = lines.slice(from, to);
    pages.push([from === 0 ? low : firstKeyOf(part), part]);
    if (to === lines.length) return pages;
    from = to;
  }
}

/** Puts a text into a block, with its slots behind it. */
function store(versions: Versions, entry: StoredText, text: string, lowAt: number): Block {
  const { arena } = versions;
  // In Latin-1, the index of a character is its byte offset.
  const bytes = entry.bytes === text.length ? text : Buffer.from(text).toString('latin1');
  const slots: number[] = [];
  for (let at = 0; (at = bytes.indexOf('\n', at) + 1) > 0;) slots.push(at);
  const block = entry.store(versions, 4 * slots.length + 2);
  const { address } = block;
  const start = contentOffset(address);
  const firstSlot = Math.ceil((start + entry.bytes) / 4);
  const { words } = arena.chunkOf(address);
  for (let line = 0; line < slots.length; line++) words[firstSlot + line] = start + slots[line]!;
  arena.setWord(address, LINES, slots.length - 1);
  arena.setWord(address, LOW, start + lowAt);
  arena.setWord(address, SLOTS, firstSlot);
  return block;
}

/** A copy of a slice, which does not keep its parent alive. */
export function detached(text: string): string {
  return Buffer.from(text).toString();
}
