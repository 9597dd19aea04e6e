import { objectsAbove } from './object-paths.js';

/** Counts the keys below each object, which shows without a search when an object appears or disappears. */
export class KeyCounts {
  private readonly counts = new Map<string, number>();

  constructor(keys: Iterable<string>) {
    for (const key of keys) this.add(key);
  }

  has(path: string): boolean {
    return this.counts.has(path);
  }

  /** Adds a key. Returns the objects that appear with it, the outermost first. */
  add(key: string): string[] {
    const first: string[] = [];
    for (const path of objectsAbove(key)) {
      const count = this.counts.get(path) ?? 0;
      this.counts.set(path, count + 1);
      if (count === 0) first.unshift(path);
    }
    return first;
  }

  /** Removes a key. Returns the objects that disappear with it, the innermost first. */
  remove(key: string): string[] {
    const last: string[] = [];
    for (const path of objectsAbove(key)) {
      const count = (this.counts.get(path) ?? 0) - 1;
      if (count > 0) this.counts.set(path, count);
      else if (this.counts.delete(path)) last.push(path);
    }
    return last;
  }
}
