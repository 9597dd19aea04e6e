import { contentOffset } from './arena.js';
import { NEWLINE } from './search-key.js';
import type { Versions } from './versions.js';

/** Where a store has a text. */
export interface Block {
  readonly entry: StoredText;
  readonly address: number;
  /** The version in which it was allocated. */
  readonly born: number;
}

/**
 * A page or an entry of the redo log, as a transfer, a commit and a backup get it. Its bytes are in the arena of a store. When the
 * store retires them while it is lent, it takes a copy: so it stays the same for whoever still has it.
 */
export class StoredText {
  readonly bytes: number;
  private versions: Versions | undefined;
  private address = 0;
  private loans = 0;
  private copy: string | undefined;

  constructor(text: string) {
    this.copy = text;
    this.bytes = Buffer.byteLength(text);
  }

  /** Somebody outside its store gets it. */
  lend(): this {
    this.loans++;
    return this;
  }

  /** One of them reads it no more. Without this, every rewritten page would become garbage in V8's old generation. */
  release(): void {
    if (this.loans === 0) throw new Error('an entry is released more often than it was lent');
    this.loans--;
  }

  toString(): string {
    const at = contentOffset(this.address);
    return (
      this.versions?.arena.chunkOf(this.address).bytes.toString('utf8', at, at + this.bytes) ?? this.ownCopy
    );
  }

  /** Returns the offset behind it. */
  writeTo(target: Buffer, offset: number): number {
    if (this.versions === undefined) return offset + target.write(this.ownCopy, offset);
    const at = contentOffset(this.address);
    return offset + this.versions.arena.chunkOf(this.address).bytes.copy(target, offset, at, at + this.bytes);
  }

  /** Moves it into a new block, with a newline and so many free bytes behind it. */
  store(versions: Versions, freeBytes = 0): Block {
    const address = versions.allocate(this.bytes + 1 + freeBytes);
    const { bytes } = versions.arena.chunkOf(address);
    bytes[this.writeTo(bytes, contentOffset(address))] = NEWLINE;
    this.versions = versions;
    this.address = address;
    this.copy = undefined;
    return { entry: this, address, born: versions.current };
  }

  static retire(versions: Versions, { entry, address, born }: Block): void {
    // Another store may have taken it over.
    if (entry.versions === versions && entry.address === address) entry.leaveArena();
    versions.retire(address, born);
  }

  /** Its block is about to be freed. */
  leaveArena(): void {
    if (this.loans > 0) this.copy = this.toString();
    this.versions = undefined;
  }

  private get ownCopy(): string {
    if (this.copy === undefined) throw new Error('an entry is read after its release');
    return this.copy;
  }
}
