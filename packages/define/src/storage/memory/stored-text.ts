import { contentOffset } from './arena.js';
import { NEWLINE } from './search-key.js';
import type { Versions } from './versions.js';

/** The place of a text in a store's arena. */
export interface Block {
  readonly entry: StoredText;
  readonly address: number;
  /** The version in which the block was allocated. */
  readonly born: number;
}

/**
 * A page or an entry of the redo log, as a transfer, a commit and a backup get it. Its bytes are in the arena of a
 * store. It counts references: if the store frees the bytes while the entry is lent, the entry first copies them to a
 * buffer.
 */
export class StoredText {
  private versions: Versions | undefined;
  private address = 0;
  private loans = 0;
  private copy: string | Buffer | undefined;

  /** @param bytes more than the text has, if the caller stores the entry at once and writes the rest into its block */
  constructor(
    text: string,
    readonly bytes = Buffer.byteLength(text),
  ) {
    this.copy = text;
  }

  /** Adds a reference, for a reader outside the store. */
  lend(): this {
    this.loans++;
    return this;
  }

  /** Drops a reference. Without this, every rewritten page would become garbage in V8's old generation. */
  release(): void {
    if (this.loans === 0) throw new Error('an entry is released more often than it was lent');
    this.loans--;
  }

  toString(): string {
    return this.contents.toString();
  }

  /** Returns the line that begins at this byte of a text that was stored, without its newline. */
  lineAt(offset: number): string {
    const bytes = this.contents as Buffer;
    const end = bytes.indexOf(NEWLINE, offset);
    return bytes.toString('utf8', offset, end < 0 ? bytes.length : end);
  }

  /** Copies the bytes, and returns the offset after them. */
  writeTo(target: Buffer, offset: number): number {
    const source = this.contents;
    return offset + (typeof source === 'string' ? target.write(source, offset) : source.copy(target, offset));
  }

  /** Moves the text into a new block, followed by a newline and `freeBytes` of free space. */
  store(versions: Versions, freeBytes = 0): Block {
    const address = versions.allocate(this.bytes + 1 + freeBytes);
    const { bytes } = versions.arena.chunkOf(address);
    this.writeTo(bytes, contentOffset(address));
    bytes[contentOffset(address) + this.bytes] = NEWLINE;
    this.versions = versions;
    this.address = address;
    this.copy = undefined;
    return { entry: this, address, born: versions.current };
  }

  static retire(versions: Versions, { entry, address, born }: Block): void {
    // Another store may have taken the entry over.
    if (entry.versions === versions && entry.address === address) entry.leaveArena();
    versions.retire(address, born);
  }

  /** Called before the entry's block is freed. */
  leaveArena(): void {
    // In the heap, one character beyond Latin-1 would double its size.
    if (this.loans > 0 && this.versions !== undefined) this.copy = Buffer.from(this.bytesIn(this.versions));
    this.versions = undefined;
  }

  private bytesIn({ arena }: Versions): Buffer {
    const at = contentOffset(this.address);
    return arena.chunkOf(this.address).bytes.subarray(at, at + this.bytes);
  }

  private get contents(): string | Buffer {
    if (this.versions !== undefined) return this.bytesIn(this.versions);
    if (this.copy === undefined) throw new Error('an entry is read after its release');
    return this.copy;
  }
}
