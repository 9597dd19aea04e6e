import { GRANULE_BITS, contentOffset } from './memory/arena.js';
import { EntryKind } from './entry.js';
import type { Lines } from './memory/lines.js';
import { LINES, LOW, SLOTS, type PageReader } from './memory/page-reader.js';
import { PairList } from './memory/pair-list.js';
import { TAB, type SearchKey } from './memory/search-key.js';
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
  readonly address: number;
  /** Where the text is stored. Undefined once the page is retired. */
  block: Block | undefined;
  /** Later writes: see `PageReader`. */
  delta: PairList | undefined;
  /** Characters of the text that the delta is known to have made obsolete. */
  garbage = 0;

  private constructor(
    private readonly versions: Versions,
    block: Block,
    /** The least key of the page's range. */
    readonly low: string,
    /** The text has all writes up to this log sequence number. */
    readonly lsn: number,
    /** The length of the text in UTF-16 units. The stored format splits and merges pages by this, and not by bytes. */
    readonly chars: number,
  ) {
    this.block = block;
    this.address = block.address;
  }

  get entry(): StoredText {
    return this.block!.entry;
  }

  /** @param inherited the entry's block, if it already has one in this arena */
  static load(versions: Versions, entry: StoredText, text: string, inherited?: Block): Page {
    const lowAt = text.indexOf(' ') + 1;
    const low = detached(text.slice(lowAt, text.indexOf('\n')));
    // In Latin-1, the index of a character is its byte offset.
    const slots = (): number[] =>
      lineEnds(entry.bytes === text.length ? text : Buffer.from(text).toString('latin1'));
    const block = inherited ?? store(versions, entry, lowAt, slots(), 0);
    return new Page(versions, block, low, parseInt(text.slice(1, 18), 10), text.length);
  }

  /**
   * Divides sorted lines among new pages, of which the first begins at `low`.
   * @param chars from `lines.charOffsets`
   */
  static cut(
    versions: Versions,
    low: string,
    lsn: number,
    lines: Lines,
    chars = lines.charOffsets(),
  ): Page[] {
    const { bytes, offsets } = lines;
    return cutsOf(chars).map(([from, to]) => {
      const start = offsets[from]!;
      const end = offsets[to]!;
      const first = from === 0 ? low : bytes.toString('utf8', start, bytes.indexOf(TAB, start));
      const head = pageText(first, lsn, '');
      const headBytes = Buffer.byteLength(head);
      const entry = new StoredText(head, headBytes + end - start);
      const block = store(
        versions,
        entry,
        head.indexOf(' ') + 1,
        offsets.slice(from, to + 1),
        headBytes - start,
      );
      const { address } = block;
      bytes.copy(versions.arena.chunkOf(address).bytes, contentOffset(address) + headBytes, start, end);
      return new Page(versions, block, first, lsn, head.length + chars[to]! - chars[from]!);
    });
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

/** Like {@link Page.cut}, for a text. */
export function cutIntoPages(low: string, lines: string): (readonly [low: string, lines: string])[] {
  const offsets = [0, ...lineEnds(lines)];
  return cutsOf(offsets).map(([from, to]) => {
    const part = lines.slice(offsets[from], offsets[to]);
    return [from === 0 ? low : firstKeyOf(part), part];
  });
}

/**
 * Returns the lines of each page. Members must cut alike, so this belongs to the format.
 * @param chars the offset of each line and of the end, in UTF-16 units
 */
function cutsOf(chars: readonly number[]): (readonly [from: number, to: number])[] {
  const cuts: (readonly [number, number])[] = [];
  const count = chars.length - 1;
  for (let from = 0; ;) {
    // A page has at least one line, however long that is. Its last newline does not count.
    let to = chars[count]! - chars[from]! <= 1.5 * PAGE_CHARS ? count : from + 1;
    while (to < count && chars[to + 1]! - chars[from]! - 1 <= PAGE_CHARS) to++;
    cuts.push([from, to]);
    if (to === count) return cuts;
    from = to;
  }
}

/** The offset after each newline. */
function lineEnds(text: string): number[] {
  const ends: number[] = [];
  for (let at = 0; (at = text.indexOf('\n', at) + 1) > 0;) ends.push(at);
  return ends;
}

/**
 * Puts an entry into a block, with its slots behind it.
 * @param slots with `shift` added, the offset in the entry of each line after the head, and of the end
 */
function store(
  versions: Versions,
  entry: StoredText,
  lowAt: number,
  slots: readonly number[],
  shift: number,
): Block {
  const { arena } = versions;
  const block = entry.store(versions, 4 * slots.length + 2);
  const { address } = block;
  const start = contentOffset(address);
  const firstSlot = Math.ceil((start + entry.bytes) / 4);
  const { words } = arena.chunkOf(address);
  for (let line = 0; line < slots.length; line++) words[firstSlot + line] = start + shift + slots[line]!;
  arena.setWord(address, LINES, slots.length - 1);
  arena.setWord(address, LOW, start + lowAt);
  arena.setWord(address, SLOTS, firstSlot);
  return block;
}

/** A copy of a slice, which does not keep its parent alive. */
export function detached(text: string): string {
  return Buffer.from(text).toString();
}
