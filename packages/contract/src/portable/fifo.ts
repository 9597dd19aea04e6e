/** A queue whose `shift` is O(1) at any length. That of an array copies long arrays. */
export class Fifo<T> {
  private items: (T | undefined)[] = [];
  private head = 0;

  get length(): number {
    return this.items.length - this.head;
  }

  get first(): T | undefined {
    return this.items[this.head];
  }

  push(item: T): void {
    this.items.push(item);
  }

  shift(): T | undefined {
    if (this.length === 0) return undefined;
    const item = this.items[this.head];
    this.items[this.head++] = undefined;
    if (this.head >= 1024 && this.head >= this.length)
      [this.items, this.head] = [this.items.slice(this.head), 0];
    return item;
  }

  /** Removes all items, and returns them. */
  drain(): T[] {
    const all = this.items.slice(this.head) as T[];
    [this.items, this.head] = [[], 0];
    return all;
  }
}
