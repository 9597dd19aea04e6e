import type { PagedStore } from './paged-store.js';
import type { StoredText } from './memory/stored-text.js';

const CHUNK_CHARS = 64 * 1024;

/**
 * A snapshot of the log and of the pages that can have keys with a prefix. Entries are immutable, so none is copied.
 */
export class StoreSnapshot {
  /** The unread entries, in reverse order so that each is dropped when it has been read. */
  private readonly parts: Record<'log' | 'pages', (StoredText | string)[]>;

  constructor(store: PagedStore, prefix: string) {
    this.parts = { log: store.logEntries().reverse(), pages: store.pagesWith(prefix).reverse() };
  }

  /** Returns the next whole lines of a part, or an empty string at its end. */
  read(part: 'log' | 'pages'): string {
    const texts = this.parts[part];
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
