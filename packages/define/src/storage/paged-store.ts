import { compact } from './compaction.js';
import { contentOffset } from './memory/arena.js';
import { Directory } from './memory/directory.js';
import { EntryKind } from './entry.js';
import { Inheritance } from './inheritance.js';
import { firstWith, lowerBound, prefixEnd, type Keyspace, type Pair } from './keyspace.js';
import { PageReader } from './memory/page-reader.js';
import { PAGE_CHARS, Page, cutIntoPages, pageKey } from './page.js';
import { SearchKey } from './memory/search-key.js';
import { Snapshot } from './snapshot.js';
import { StoredText, type Block } from './memory/stored-text.js';
import { Tally, accountOf, lineBytes } from './tally.js';
import { Versions, type Hold } from './memory/versions.js';

// Members must make the same entries of the same writes, so these numbers belong to the format.
const MAX_DELTA_KEYS = 48;
/** Each entry of the log counts somewhat more than its text. */
const LOG_ENTRY_OVERHEAD_CHARS = 512;
/** Pages and log entries that one write set may spend on truncating the log. */
const MAX_CHECKPOINT_STEPS = 128;
const SAMPLED_PAGES = 32;

const LOG_KIND = String.fromCharCode(EntryKind.log);
const PAGE_HEADER = /^.\d+ /;
const written = new SearchKey();

interface LogEntry extends Block {
  readonly chars: number;
  /** The pages whose delta begins with this entry. */
  readonly dirtied: Page[];
}

/**
 * An ordered keyspace as pages and a redo log, with fuzzy checkpoints as in ARIES. A write set adds one log entry, and
 * a page is rewritten only after many writes. So a write costs the same at any size, and a million rows are some ten
 * thousand entries for the disk and a transfer. A store that has loaded the entries of another one continues exactly as
 * that one.
 *
 * All of it is in shared memory, and each write set makes a new version, which other threads can read while it is held.
 */
export class PagedStore implements Keyspace {
  /** Called for each entry that is set or deleted. */
  changed: ((key: string, entry: StoredText | undefined) => void) | undefined;
  readonly tally = new Tally();
  /** The bytes of the texts of the pages. */
  pageBytes = 0;
  private readonly directory: Directory;
  private readonly reader: PageReader;
  private latest: Snapshot;
  private readonly pages: Page[] = [];
  /** The least key of each page. */
  private readonly lows: string[] = [];
  /** The redo log, by log sequence number. */
  private readonly log = new Map<number, LogEntry>();
  /** Kept between checkpoints, because a new iterator would have to skip all deleted entries. */
  private logCursor: Iterator<[number, LogEntry], undefined> | undefined;
  private oldest: [number, LogEntry] | undefined;
  /** A cache of each prefix's first pair: every write asks whether a timer, an expiry or other work is due. */
  private readonly firsts = new Map<string, Pair | undefined>();
  private lsn = 0;
  private pageChars = 0;
  private logChars = 0;

  constructor(
    readonly versions = new Versions(),
    readonly inheritance = new Inheritance(versions),
  ) {
    this.directory = new Directory(versions);
    this.reader = new PageReader(versions.arena);
    this.latest = new Snapshot(versions.arena, 0);
  }

  get isEmpty(): boolean {
    return this.pages.length === 0;
  }

  /** Ends this store, and returns an empty one in the same memory. The versions that are held stay readable. */
  successor(): PagedStore {
    const { versions, inheritance, pages } = this;
    inheritance.add(
      pages.map(({ block }) => block!),
      this.log.values(),
    );
    for (const { delta } of pages) delta?.retire();
    this.directory.retire();
    this.firsts.clear();
    this.latest.isHeld = false;
    versions.current++;
    return new PagedStore(versions, inheritance);
  }

  /** Keeps the present version readable, until `versions.release`. */
  hold(): Hold {
    return this.versions.hold(this.latest.root);
  }

  get(key: string): string | undefined {
    if (key.length !== 1) return this.latest.get(key);
    const first = this.first(key);
    return first?.[0] === key ? first[1] : undefined;
  }

  seek(from: string, to: string, reverse = false): Pair | undefined {
    const isFirst = from.length === 1 && !reverse && to === prefixEnd(from);
    return isFirst ? this.first(from) : this.latest.seek(from, to, reverse);
  }

  count(from: string, to: string): number {
    return this.latest.count(from, to);
  }

  /** Yields all pairs with this prefix, or a range of them. The store must not change meanwhile. */
  *scan(prefix: string, from = prefix, to = prefixEnd(prefix)): Generator<Pair, void> {
    const cursor = this.latest.cursor(from, to);
    for (let pair; (pair = cursor.next()) !== undefined;) yield pair;
  }

  /** @param writes from `writeLine` */
  apply(writes: readonly string[]): void {
    if (writes.length === 0) return;
    this.inheritance.retireSome();
    if (this.isEmpty) this.replace(0, 0, [Page.of(this.versions, '', 0, '')]);
    const text = `${LOG_KIND}${this.lsn + 1}\n${writes.join('\n')}`;
    const entry = new StoredText(text);
    const overfull = this.redo(entry.store(this.versions), text);
    this.changed?.(logKey(this.lsn), entry.lend());
    for (const page of overfull) if (page.delta !== undefined) this.rewrite(page);
    this.checkpoint(Math.min(MAX_CHECKPOINT_STEPS, 8 + writes.length));
    this.seal();
    for (const write of writes) this.firsts.delete(write[0]!);
  }

  /** Returns all pages and log entries, in the order of their keys. */
  entries(): StoredText[] {
    return this.pages.map(({ entry }) => entry.lend()).concat(this.logEntries());
  }

  logEntries(): StoredText[] {
    return Array.from(this.log.values(), ({ entry }) => entry.lend());
  }

  /** The pages that can have keys with this prefix. */
  pagesWith(prefix: string): StoredText[] {
    return this.pages
      .slice(this.indexOf(prefix), this.indexOf(prefixEnd(prefix)) + 1)
      .map(({ entry }) => entry.lend());
  }

  /**
   * Returns what nodes compare to detect divergence: the totals, and a sample of pages that rotates with each write.
   */
  sample(): unknown[] {
    const { pages, lsn, pageChars, logChars } = this;
    const first = (lsn % Math.ceil(pages.length / SAMPLED_PAGES)) * SAMPLED_PAGES;
    return [
      lsn,
      pageChars,
      logChars,
      ...pages.slice(first, first + SAMPLED_PAGES).map((page) => this.merged(page)),
    ];
  }

  *keyed(): Generator<readonly [key: string, entry: StoredText], void> {
    for (const page of this.pages) yield [pageKey(page.low), page.entry.lend()];
    for (const [lsn, { entry }] of this.log) yield [logKey(lsn), entry.lend()];
  }

  /** Like {@link keyed}, but the entries contain nothing that was deleted or overwritten. */
  compacted(): Iterable<readonly [key: string, entry: StoredText]> {
    return compact(this.pages, this.log.values(), this.lsn);
  }

  /** Takes the next of another store's {@link entries}. @throws TypeError if that is malformed, or out of place */
  load(entry: StoredText): void {
    const text = entry.lend().toString();
    const isLog = text[0] === LOG_KIND;
    // Readers of shared memory rely on the ends of lines, and on a page for every key.
    if (isLog ? this.isEmpty : !text.endsWith('\n') || !PAGE_HEADER.test(text))
      throw new TypeError('an entry of the tables is malformed');
    if (isLog) this.redo(this.inheritance.take(entry) ?? entry.store(this.versions), text);
    else {
      const page = new Page(this.versions, entry, text, this.inheritance.take(entry));
      this.insert(this.pages.length, [page]);
      this.tally.addLines(text, text.indexOf('\n') + 1);
      this.lsn = Math.max(this.lsn, page.lsn);
    }
    this.seal();
    this.firsts.clear();
  }

  private first(prefix: string): Pair | undefined {
    const { firsts } = this;
    if (!firsts.has(prefix)) firsts.set(prefix, firstWith(this.latest, prefix));
    return firsts.get(prefix);
  }

  private seal(): void {
    this.latest = new Snapshot(this.versions.arena, this.directory.seal());
  }

  private indexOf(key: string): number {
    const at = lowerBound(this.lows, key);
    return this.lows[at] === key ? at : at - 1;
  }

  private merged(page: Page): string {
    return page.openIn(this.reader).merged();
  }

  /** Adds a log entry to the deltas of the pages that lack it. Returns the pages that should be rewritten. */
  private redo({ entry, address, born }: Block, text: string): Page[] {
    const { versions, reader } = this;
    const chunk = versions.arena.chunkOf(address);
    const isAscii = entry.bytes === text.length;
    const lines = text.split('\n');
    const head = lines.shift()!;
    const lsn = Number(head.slice(1));
    const dirtied: Page[] = [];
    const overfull: Page[] = [];
    let next = contentOffset(address) + (isAscii ? head.length : Buffer.byteLength(head)) + 1;
    for (const line of lines) {
      const offset = next;
      next += (isAscii ? line.length : Buffer.byteLength(line)) + 1;
      const tab = line.indexOf('\t');
      const key = tab < 0 ? line : line.slice(0, tab);
      const index = this.indexOf(key);
      const page = this.pages[index]!;
      if (page.lsn >= lsn) continue;
      written.pointAt(chunk, offset);
      const before = page.delta?.address;
      if (before === undefined) dirtied.push(page);
      const account = accountOf(key);
      if (account !== 'data') {
        const old = page.openIn(reader).get(written);
        this.tally.bytes[account] +=
          (tab < 0 ? 0 : next - offset) - (old === undefined ? 0 : lineBytes(key, old));
      }
      page.write(reader, written, address, offset);
      const delta = page.delta!;
      if (delta.address !== before) this.directory.set(index, page.address, delta.address);
      const obsolete =
        tab < 0 || page.chars > 2 * PAGE_CHARS ? page.openIn(reader).stored(written) : undefined;
      if (obsolete !== undefined) page.garbage += key.length + obsolete.length;
      if (delta.count > MAX_DELTA_KEYS || 2 * page.garbage > page.chars || line.length > PAGE_CHARS)
        overfull.push(page);
    }
    this.log.set(lsn, { entry, address, born, chars: text.length, dirtied });
    this.logChars += text.length + LOG_ENTRY_OVERHEAD_CHARS;
    this.lsn = Math.max(this.lsn, lsn);
    return overfull;
  }

  /** Truncates the log. Its oldest entry is deleted once all pages have that entry's writes. */
  private checkpoint(steps: number): void {
    while (steps > 0 && this.logChars > maxLogChars(this.pageChars)) {
      const [lsn, oldest] = (this.oldest ??= (this.logCursor ??= this.log.entries()).next().value!);
      const page = oldest.dirtied.pop();
      if (page === undefined) {
        this.log.delete(lsn);
        this.oldest = undefined;
        this.logChars -= oldest.chars + LOG_ENTRY_OVERHEAD_CHARS;
        StoredText.retire(this.versions, oldest);
        this.changed?.(logKey(lsn), undefined);
      } else if (page.delta === undefined) continue;
      else this.rewrite(page);
      steps--;
    }
  }

  /** Merges the delta into the text. A small page joins the one before it, and a large one is split. */
  private rewrite(page: Page): void {
    const at = this.indexOf(page.low);
    const lines = this.merged(page);
    const before = this.pages[at - 1];
    if (
      before !== undefined &&
      (lines === '' || (lines.length < PAGE_CHARS / 4 && before.chars < PAGE_CHARS))
    ) {
      this.changed?.(pageKey(page.low), undefined);
      this.replace(at - 1, 2, this.split(before.low, this.merged(before) + lines));
    } else this.replace(at, 1, this.split(page.low, lines));
  }

  private split(low: string, lines: string): Page[] {
    return cutIntoPages(low, lines).map(([first, part]) => Page.of(this.versions, first, this.lsn, part));
  }

  /** The new pages begin with the same key as the old ones. */
  private replace(at: number, count: number, pages: readonly Page[]): void {
    const kept = Math.min(count, 1);
    for (const old of this.pages.slice(at, at + count)) {
      this.addToTotals(old, -1);
      old.retire();
    }
    if (kept > 0) {
      this.addToTotals((this.pages[at] = pages[0]!), 1);
      this.directory.set(at, pages[0]!.address, 0);
    }
    if (count > 1) {
      this.pages.splice(at + 1, 1);
      this.lows.splice(at + 1, 1);
      this.directory.remove(at + 1);
    }
    if (pages.length > kept) this.insert(at + kept, pages.slice(kept));
    for (const page of pages) this.changed?.(pageKey(page.low), page.entry.lend());
  }

  private insert(at: number, pages: readonly Page[]): void {
    this.pages.splice(at, 0, ...pages);
    this.lows.splice(at, 0, ...pages.map(({ low }) => low));
    pages.forEach((page, offset) => {
      this.addToTotals(page, 1);
      this.directory.insert(at + offset, page.address);
    });
  }

  private addToTotals(page: Page, sign: 1 | -1): void {
    this.pageChars += sign * page.chars;
    this.pageBytes += sign * page.entry.bytes;
  }
}

/** A longer log amortises the rewrite of a page over more writes. Only in a large store is its memory worth saving. */
function maxLogChars(pageChars: number): number {
  return Math.max(256 * 1024, Math.min(2 * pageChars, 8 * 1024 * 1024), pageChars / 4);
}

function logKey(lsn: number): string {
  return `q${lsn.toString(36).padStart(11, '0')}`;
}
