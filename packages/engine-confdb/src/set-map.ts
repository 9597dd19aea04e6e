/** Sets by the path of an object. It keeps no empty set. */
export class SetMap<T> {
  private readonly sets = new Map<string, Set<T>>();

  get(path: string): Iterable<T> {
    return this.sets.get(path) ?? [];
  }

  add(path: string, item: T): void {
    this.sets.set(path, (this.sets.get(path) ?? new Set<T>()).add(item));
  }

  delete(path: string, item: T): void {
    const set = this.sets.get(path);
    if (set?.delete(item) === true && set.size === 0) this.sets.delete(path);
  }
}
