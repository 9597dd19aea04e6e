import { contentOffset, type Arena } from './arena.js';
import { NEWLINE } from './search-key.js';
import type { Versions } from './versions.js';

/**
 * A page or an entry of the redo log, as a transfer, a commit and a backup get it. Its bytes are in the arena of a store. When the
 * store retires them, it takes a copy: so it stays the same for whoever still has it.
 */
export class StoredText {
  readonly bytes: number;
  private arena: Arena | undefined;
  private address = 0;

  constructor(private copy: string) {
    this.bytes = Buffer.byteLength(copy);
  }

  /** True: some store has it. */
  get isStored(): boolean {
    return this.arena !== undefined;
  }

  toString(): string {
    const at = contentOffset(this.address);
    return this.arena?.chunkOf(this.address).bytes.toString('utf8', at, at + this.bytes) ?? this.copy;
  }

  /** Returns the offset behind it. */
  writeTo(target: Buffer, offset: number): number {
    if (this.arena === undefined) return offset + target.write(this.copy, offset);
    const at = contentOffset(this.address);
    return offset + this.arena.chunkOf(this.address).bytes.copy(target, offset, at, at + this.bytes);
  }

  /** Moves it into a new block, with a newline and so many free bytes behind it. Returns the address. */
  store(versions: Versions, spareBytes = 0): number {
    const { arena } = versions;
    const address = versions.allocate(this.bytes + 1 + spareBytes);
    const { bytes } = arena.chunkOf(address);
    bytes[this.writeTo(bytes, contentOffset(address))] = NEWLINE;
    this.arena = arena;
    this.copy = '';
    return (this.address = address);
  }

  /** @param born the version in which {@link store} has returned this address */
  retire(versions: Versions, address: number, born: number): void {
    // Another store may have taken it over.
    if (this.arena === versions.arena) {
      this.copy = this.toString();
      this.arena = undefined;
    }
    versions.retire(address, born);
  }
}
