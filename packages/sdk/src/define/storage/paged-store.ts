import { EntryKind } from './entry.js';
import { lowerBound, prefixEnd, type Keyspace, type Pair } from './keyspace.js';
import { Page, detached, isWide, narrowed } from './page.js';
import { Tally, accountOf, lineBytes } from './tally.js';

// Members must make the same entries of the same writes, so these numbers belong to the format.
const PAGE_CHARS = 4096;
const MAX_DELTA_KEYS = 48;
/** Each entry of the log counts somewhat more than its text. */
const LOG_ENTRY_OVERHEAD_CHARS = 512;
/** Pages and log entries that one write set may spend on truncating the log. */
const MAX_CHECKPOINT_STEPS = 128;
const SAMPLED_PAGES = 32;

const LOG_KIND = String.fromCharCode(EntryKind.log);

interface LogEntry {
  readonly text: string;
  /** The pages whose delta begins with this entry. */
  readonly dirtied: Page[];
}

/**
 * An ordered keyspace as pages and a redo log, with fuzzy checkpoints as in ARIES. A write set adds one log entry, and a page is
 * rewritten only after many writes. So a write costs the same at any size, and a million rows are some ten thousand strings for the
 * garbage collector, the disk and a transfer. A store that has loaded the entries of another one goes on exactly as that one.
 */
export class PagedStore implements Keyspace {
  /** Hears of each entry that is set or deleted. */
  changed: (key: string, entry: string | undefined) => void = () => undefined;
  readonly tally = new Tally();
  private readonly pages: Page[] = [];
  /** The least key of each page. */
  private readonly lows: string[] = [];
  /** By log sequence number. */
  private readonly log = new Map<number, LogEntry>();
  /** A new iterator would have to skip all deleted entries. */
  private logCursor: Iterator<[number, LogEntry], undefined> | undefined;
  private oldest: [number, LogEntry] | undefined;
  private lsn = 0;
  private pageChars = 0;
  private logChars = 0;
  /** False: all its strings have one byte a character, so new pages need no second copy. */
  private hasBeenWide = false;

  get isEmpty(): boolean {
    return this.pages.length === 0;
  }

  /** What the texts of the pages take on the heap. */
  get pageBytes(): number {
    return this.pageChars + this.tally.allWideChars;
  }

  /** By the least key of each page. */
  pageTexts(): Map<string, string> {
    return new Map(this.pages.map(({ low, text }) => [low, text]));
  }

  /** The characters of the one-byte pages that have these keys. */
  charsWidenedBy(keys: readonly string[]): number {
    if (keys.length === 0) return 0;
    let chars = 0;
    for (const page of new Set(keys.map((key) => this.pages[this.indexOf(key)])))
      if (page?.isWide === false) chars += page.text.length;
    return chars;
  }

  get(key: string): string | undefined {
    return this.pages[this.indexOf(key)]?.get(key);
  }

  seek(from: string, to: string, reverse = false): Pair | undefined {
    for (let at = this.indexOf(reverse ? to : from); ; at += reverse ? -1 : 1) {
      const page = this.pages[at];
      if (page === undefined || (!reverse && page.low >= to)) return undefined;
      const pair = page.seek(from, to, reverse);
      if (pair !== undefined || (reverse && page.low <= from)) return pair;
    }
  }

  /** All pairs with this prefix. The store must not change meanwhile. */
  *scan(prefix: string): Generator<Pair, void> {
    for (const page of this.pages.slice(this.indexOf(prefix), this.indexOf(prefixEnd(prefix)) + 1))
      for (const line of page.merged().split('\n')) {
        const tab = line.indexOf('\t');
        if (tab >= 0 && line.startsWith(prefix)) yield [line.slice(0, tab), line.slice(tab + 1)];
      }
  }

  /** @param writes from `writeLine` */
  apply(writes: readonly string[]): void {
    if (writes.length === 0) return;
    if (this.isEmpty) this.replace(0, 0, [Page.of('', 0, '')]);
    const text = narrowed([LOG_KIND + (this.lsn + 1)].concat(writes).join('\n'));
    const overfull = this.redo(text);
    this.changed(logKey(this.lsn), text);
    for (const page of overfull) if (page.delta !== undefined) this.rewrite(page);
    this.checkpoint(Math.min(MAX_CHECKPOINT_STEPS, 8 + writes.length));
  }

  /** In the order of their keys. */
  entries(): string[] {
    return this.pages.map(({ text }) => text).concat(Array.from(this.log.values(), ({ text }) => text));
  }

  /** For the comparison between members: the totals, and some pages, which change with each write. */
  sample(): unknown[] {
    const { pages, lsn, pageChars, logChars } = this;
    const first = (lsn % Math.ceil(pages.length / SAMPLED_PAGES)) * SAMPLED_PAGES;
    return [
      lsn,
      pageChars,
      logChars,
      ...pages.slice(first, first + SAMPLED_PAGES).map((page) => page.merged()),
    ];
  }

  *keyed(): Generator<Pair, void> {
    for (const page of this.pages) yield [pageKey(page), page.text];
    for (const [lsn, { text }] of this.log) yield [logKey(lsn), text];
  }

  /** Takes the next of another store's {@link entries}. */
  load(entry: string): void {
    if (entry[0] === LOG_KIND) return void this.redo(entry);
    const page = Page.parse(entry);
    this.pages.push(page);
    this.lows.push(page.low);
    this.hasBeenWide ||= page.isWide;
    this.count(page, 1);
    this.tally.addLines(entry, page.start);
    this.lsn = Math.max(this.lsn, page.lsn);
  }

  private indexOf(key: string): number {
    const at = lowerBound(this.lows, key);
    return this.lows[at] === key ? at : at - 1;
  }

  /** Adds a log entry to the deltas of the pages that lack it. Returns the pages that should be rewritten. */
  private redo(text: string): Page[] {
    const lines = text.split('\n');
    const lsn = Number(lines[0]!.slice(1));
    const dirtied: Page[] = [];
    const overfull: Page[] = [];
    const anyWide = isWide(text);
    this.hasBeenWide ||= anyWide;
    for (let at = 1; at < lines.length; at++) {
      const line = lines[at]!;
      const tab = line.indexOf('\t');
      const key = tab < 0 ? line : line.slice(0, tab);
      const page = this.pages[this.indexOf(key)]!;
      if (page.lsn >= lsn) continue;
      if (page.delta === undefined) dirtied.push(page);
      const account = accountOf(key);
      if (account !== 'data') {
        const old = page.get(key);
        this.tally.bytes[account] +=
          (tab < 0 ? 0 : Buffer.byteLength(line) + 1) - (old === undefined ? 0 : lineBytes(key, old));
      }
      if (anyWide && !page.isWide && tab >= 0 && isWide(line)) {
        page.isWide = true;
        this.tally.wideChars[accountOf(page.low)] += page.text.length;
      }
      (page.delta ??= new Map()).set(key, tab < 0 ? null : line.slice(tab + 1));
      const obsolete = tab < 0 || page.text.length > 2 * PAGE_CHARS ? page.stored(key) : undefined;
      if (obsolete !== undefined) page.garbage += key.length + obsolete.length;
      if (page.delta.size > MAX_DELTA_KEYS || 2 * page.garbage > page.text.length || line.length > PAGE_CHARS)
        overfull.push(page);
    }
    this.log.set(lsn, { text, dirtied });
    this.logChars += text.length + LOG_ENTRY_OVERHEAD_CHARS;
    this.lsn = Math.max(this.lsn, lsn);
    return overfull;
  }

  /** The oldest log entry can go when all pages have its writes. */
  private checkpoint(steps: number): void {
    while (steps > 0 && this.logChars > maxLogChars(this.pageChars)) {
      const [lsn, { text, dirtied }] = (this.oldest ??= (this.logCursor ??=
        this.log.entries()).next().value!);
      const page = dirtied.pop();
      if (page === undefined) {
        this.log.delete(lsn);
        this.oldest = undefined;
        this.logChars -= text.length + LOG_ENTRY_OVERHEAD_CHARS;
        this.changed(logKey(lsn), undefined);
      } else if (page.delta === undefined) continue;
      else this.rewrite(page);
      steps--;
    }
  }

  /** Merges the delta into the text. A small page joins the one before it, and a large one is split. */
  private rewrite(page: Page): void {
    const at = this.indexOf(page.low);
    const lines = page.merged();
    const before = this.pages[at - 1];
    if (
      before !== undefined &&
      (lines === '' || (lines.length < PAGE_CHARS / 4 && before.text.length < PAGE_CHARS))
    ) {
      this.changed(pageKey(page), undefined);
      this.replace(at - 1, 2, this.split(before.low, before.merged() + lines));
    } else this.replace(at, 1, this.split(page.low, lines));
  }

  private split(low: string, lines: string): Page[] {
    const pages: Page[] = [];
    for (let from = 0; ;) {
      let to =
        lines.length - from <= 1.5 * PAGE_CHARS
          ? lines.length
          : lines.lastIndexOf('\n', from + PAGE_CHARS) + 1;
      // A long line has a page of its own.
      if (to === from) to = lines.indexOf('\n', from) + 1;
      pages.push(Page.of(low, this.lsn, lines.slice(from, to), this.hasBeenWide));
      if (to === lines.length) return pages;
      from = to;
      low = detached(lines.slice(from, lines.indexOf('\t', from)));
    }
  }

  private replace(at: number, count: number, pages: readonly Page[]): void {
    this.lows.splice(at, count, ...pages.map(({ low }) => low));
    for (const old of this.pages.splice(at, count, ...pages)) {
      this.count(old, -1);
      old.release();
    }
    for (const page of pages) {
      this.count(page, 1);
      this.changed(pageKey(page), page.text);
    }
  }

  private count(page: Page, sign: 1 | -1): void {
    this.pageChars += sign * page.text.length;
    if (page.isWide) this.tally.wideChars[accountOf(page.low)] += sign * page.text.length;
  }
}

/** The longer the log, the more writes share the rewrite of a page. Only a large store has to save the memory. */
function maxLogChars(pageChars: number): number {
  return Math.max(256 * 1024, Math.min(2 * pageChars, 8 * 1024 * 1024), pageChars / 4);
}

function pageKey({ low }: Page): string {
  return `p${low}`;
}

function logKey(lsn: number): string {
  return `q${lsn.toString(36).padStart(11, '0')}`;
}
