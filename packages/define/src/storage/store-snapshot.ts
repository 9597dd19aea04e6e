import type { PagedStore } from './paged-store.js';
import type { StoredText } from './memory/stored-text.js';

const CHUNK_CHARS = 64 * 1024;

type Unread = (StoredText | string)[];

/**
 * A snapshot of the log and of the pages that can have keys with some prefixes. Entries are immutable, so none is copied.
 */
export class StoreSnapshot {
  /** The unread entries, in reverse order so that each is dropped when it has been read. */
  private readonly log: Unread;
  private readonly pages: Unread[];

  constructor(store: PagedStore, ...prefixes: readonly string[]) {
    this.log = store.logEntries().reverse();
    this.pages = prefixes.map((prefix) => store.pagesWith(prefix).reverse());
  }

  /** Releases what has not been read. */
  close(): void {
    for (const texts of [this.log, ...this.pages])
      for (const text of texts.splice(0)) if (typeof text !== 'string') text.release();
  }

  /**
   * Returns the next whole lines of a part, or an empty string at its end.
   * @param at the position of the prefix whose pages to read
   */
  read(part: 'log' | 'pages', at = 0): string {
    const texts = part === 'log' ? this.log : (this.pages[at] ?? []);
    let lines = '';
    while (texts.length > 0) {
      const next = texts.pop()!;
      const text = next.toString();
      if (typeof next !== 'string') next.release();
      const room = CHUNK_CHARS - lines.length;
      if (text.length < room) {
        lines += `${text}\n`;
        continue;
      }
      // A long line has a chunk of its own.
      const cut =
        text.lastIndexOf('\n', room) + 1 || (lines === '' ? text.indexOf('\n') + 1 || text.length : 0);
      if (cut < text.length) texts.push(text.slice(cut));
      return lines + text.slice(0, cut);
    }
    return lines;
  }
}
