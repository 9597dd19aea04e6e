/** A longer block is split, which bounds the memory that one change moves. */
const MAX_BLOCK_KEYS = 512;

/** Keys in ascending byte order. Database keys are ASCII, so that is the order of JavaScript strings. */
export class SortedKeys {
  /** No block is empty, unless it is the only one. */
  private readonly blocks: string[][] = [[]];

  /** The key must be new. */
  add(key: string): void {
    const [index, at] = this.lowerBound(key);
    const block = this.blocks[index]!;
    block.splice(at, 0, key);
    if (block.length > MAX_BLOCK_KEYS) this.blocks.splice(index + 1, 0, block.splice(MAX_BLOCK_KEYS / 2));
  }

  /** The key must be there. */
  remove(key: string): void {
    const [index, at] = this.lowerBound(key);
    const block = this.blocks[index]!;
    block.splice(at, 1);
    if (block.length === 0 && this.blocks.length > 1) this.blocks.splice(index, 1);
  }

  /** A copy of the keys that start with `prefix`. */
  startingWith(prefix: string): string[] {
    const keys: string[] = [];
    for (let [index, at] = this.lowerBound(prefix); index < this.blocks.length; index++, at = 0) {
      for (const block = this.blocks[index]!; at < block.length; at++) {
        if (!block[at]!.startsWith(prefix)) return keys;
        keys.push(block[at]!);
      }
    }
    return keys;
  }

  /** The place of the first key that is not less than `key`, or the end of the last block. */
  private lowerBound(key: string): [block: number, at: number] {
    const { blocks } = this;
    const index = partitionPoint(blocks.length - 1, (each) => blocks[each]!.at(-1)! < key);
    const block = blocks[index]!;
    return [index, partitionPoint(block.length, (each) => block[each]! < key)];
  }
}

/** The first index for which `isBefore` is false, or `length`. */
function partitionPoint(length: number, isBefore: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
