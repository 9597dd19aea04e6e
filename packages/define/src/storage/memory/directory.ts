import { PairList } from './pair-list.js';
import type { Versions } from './versions.js';

const MAX_LEAF_PAGES = 128;

/**
 * The words in the header of a root: the number of chunks that its version may use, and the low bits of that version.
 */
export const CHUNKS = 2;
export const STAMP = 3;

/**
 * The pages of a store in the order of their keys, as a copy-on-write tree of two levels. A leaf has the text and the
 * delta of each page. The root has the first text of each leaf, and the leaf. So the address of a root is a snapshot.
 */
export class Directory {
  private readonly root: PairList;
  private readonly leaves: PairList[] = [];
  /** The result of {@link locate}: the position in the leaf. */
  private position = 0;

  constructor(private readonly versions: Versions) {
    this.root = new PairList(versions);
  }

  set(index: number, text: number, delta: number): void {
    const at = this.locate(index);
    this.leaves[at]!.set(this.position, text, delta);
    this.changed(at);
  }

  insert(index: number, text: number): void {
    const { leaves, root } = this;
    if (leaves.length === 0) {
      leaves.push(new PairList(this.versions));
      root.insert(0, 0, 0);
    }
    const at = this.locate(index);
    leaves[at]!.insert(this.position, text, 0);
    if (leaves[at]!.count > MAX_LEAF_PAGES) this.split(at);
    this.changed(at);
  }

  remove(index: number): void {
    const at = this.locate(index);
    const leaf = this.leaves[at]!;
    leaf.remove(this.position);
    if (leaf.count > 0) return this.changed(at);
    leaf.retire();
    this.leaves.splice(at, 1);
    this.root.remove(at);
  }

  retire(): void {
    for (const list of [this.root, ...this.leaves]) list.retire();
  }

  /** Completes the current version, and returns its root. */
  seal(): number {
    const { versions, root } = this;
    // Each version has a root of its own.
    this.changed(0);
    versions.arena.setWord(root.address, CHUNKS, versions.arena.chunks.length);
    versions.arena.setWord(root.address, STAMP, versions.current++);
    return root.address;
  }

  /** The number of the leaf with this page. The index behind the last page belongs to the last leaf. */
  private locate(index: number): number {
    const { leaves } = this;
    let at = 0;
    while (at < leaves.length - 1 && index >= leaves[at]!.count) index -= leaves[at++]!.count;
    this.position = index;
    return at;
  }

  private split(at: number): void {
    const lower = this.leaves[at]!;
    const upper = new PairList(this.versions);
    const half = lower.count >>> 1;
    for (let from = half; from < lower.count; from++)
      upper.insert(upper.count, lower.first(from), lower.second(from));
    lower.remove(half, upper.count);
    this.leaves.splice(at + 1, 0, upper);
    this.root.insert(at + 1, upper.first(0), upper.address);
  }

  private changed(at: number): void {
    const leaf = this.leaves[at]!;
    this.root.set(at, leaf.first(0), leaf.address);
  }
}
