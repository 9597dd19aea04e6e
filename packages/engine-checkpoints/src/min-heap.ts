/** A binary heap of numbers. */
export class MinHeap {
  private readonly items: number[] = [];

  constructor(items: Iterable<number> = []) {
    for (const item of items) this.push(item);
  }

  get size(): number {
    return this.items.length;
  }

  /** Infinity: the heap is empty. */
  get min(): number {
    return this.items[0] ?? Infinity;
  }

  push(item: number): void {
    const { items } = this;
    let at = items.length;
    for (let parent = (at - 1) >> 1; at > 0 && items[parent]! > item; parent = (at - 1) >> 1) {
      items[at] = items[parent]!;
      at = parent;
    }
    items[at] = item;
  }

  /** Removes {@link min}. */
  pop(): void {
    const { items } = this;
    const item = items.pop();
    if (item === undefined || items.length === 0) return;
    let at = 0;
    for (let child = 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && items[child + 1]! < items[child]!) child++;
      if (items[child]! >= item) break;
      items[at] = items[child]!;
      at = child;
    }
    items[at] = item;
  }
}
