import { StoredText, type Block } from './memory/stored-text.js';
import type { Versions } from './memory/versions.js';

const RETIRED_PER_WRITE = 256;

/**
 * The blocks of the stores that transfers have replaced. Most of them come again in the transfer, and then need no
 * second copy.
 */
export class Inheritance {
  /** The total bytes of the inherited pages. */
  pageBytes = 0;
  private readonly pages = new Map<StoredText, Block>();
  private readonly log = new Map<StoredText, Block>();

  constructor(private readonly versions: Versions) {}

  add(pages: readonly Block[], log: Iterable<Block>): void {
    for (const block of log) this.log.set(block.entry, block);
    for (const block of pages) {
      this.pages.set(block.entry, block);
      this.pageBytes += block.entry.bytes;
    }
  }

  /** Removes the entry's block and returns it, or undefined if there is none. */
  take(entry: StoredText): Block | undefined {
    const block = this.pages.get(entry) ?? this.log.get(entry);
    if (this.pages.delete(entry)) this.pageBytes -= entry.bytes;
    else this.log.delete(entry);
    return block;
  }

  /** Frees some of the blocks that the transfer has not reused. Freeing all at once would stall the ring. */
  retireSome(): void {
    if (this.pages.size + this.log.size === 0) return;
    let left = RETIRED_PER_WRITE;
    for (const blocks of [this.pages, this.log])
      for (const entry of blocks.keys()) {
        if (left-- === 0) return;
        StoredText.retire(this.versions, this.take(entry)!);
      }
  }
}
