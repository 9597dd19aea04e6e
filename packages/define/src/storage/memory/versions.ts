import { Allocator } from './allocator.js';
import { Arena } from './arena.js';
import { GcPacer } from './gc-pacer.js';

/** Keeps the blocks of one version of a store as they are, until it is released. */
export interface Hold {
  /** The address of the version's directory, or 0 for an empty store. */
  readonly root: number;
  readonly version: number;
}

interface Held extends Hold {
  count: number;
  older: Held | undefined;
  newer: Held | undefined;
  /** Pairs of address and birth version, for each retired block that no later held version needs. */
  readonly retired: number[];
}

/**
 * Multiversion memory management. A block never changes after the version in which it was born, and is freed when no
 * held version has it. So a reader that is blocked for any time keeps one version alive, and not all that have
 * followed.
 */
export class Versions {
  readonly arena = new Arena();
  /** The version that is being written. */
  current = 1;
  private readonly allocator = new Allocator(this.arena);
  private readonly pacer = new GcPacer();
  private newest: Held | undefined;

  get usedBytes(): number {
    return this.allocator.usedBytes;
  }

  allocate(contentBytes: number): number {
    this.pacer.allocated(contentBytes, this.usedBytes);
    return this.allocator.allocate(contentBytes);
  }

  /** Removes a block from the current version. It is freed when no held version has it. */
  retire(address: number, born: number): void {
    this.keepFor(this.newest, address, born);
  }

  /** Holds the last complete version, whose directory has this address. */
  hold(root: number): Hold {
    const { newest } = this;
    const version = this.current - 1;
    if (newest?.version === version) return this.share(newest);
    const held: Held = { root, version, count: 1, older: newest, newer: undefined, retired: [] };
    if (newest !== undefined) newest.newer = held;
    return (this.newest = held);
  }

  /** Adds a reference to a hold, which then needs one more {@link release}. */
  share(hold: Hold): Hold {
    (hold as Held).count++;
    return hold;
  }

  release(hold: Hold): void {
    const held = hold as Held;
    if (--held.count > 0) return;
    const { older, newer, retired } = held;
    if (older !== undefined) older.newer = newer;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
    for (let at = 0; at < retired.length; at += 2) this.keepFor(older, retired[at]!, retired[at + 1]!);
  }

  private keepFor(held: Held | undefined, address: number, born: number): void {
    if (held !== undefined && held.version >= born) held.retired.push(address, born);
    else this.allocator.free(address);
  }
}
