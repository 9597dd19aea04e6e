import { authOf } from './invocation.js';

/** Queries that wait for a thread. End users take turns, and all programs together have one turn. */
export class FairQueue<T> {
  /** In the order of their turns. */
  private readonly users = new Map<string | undefined, Set<T>>();
  private readonly userOf = new Map<T, string | undefined>();

  get isEmpty(): boolean {
    return this.userOf.size === 0;
  }

  add(item: T, line: string): void {
    const user = authOf(line)?.id;
    this.userOf.set(item, user);
    this.users.set(user, (this.users.get(user) ?? new Set<T>()).add(item));
  }

  /** Yields the items in the order in which they should run, and leaves them in the queue. */
  *[Symbol.iterator](): Generator<T, void> {
    let round: Iterator<T, undefined>[] = [];
    for (const own of this.users.values()) {
      round.push(own.values());
      yield round.at(-1)!.next().value!;
    }
    while (round.length > 0) {
      const next: typeof round = [];
      for (const own of round) {
        const { done, value } = own.next();
        if (done === true) continue;
        next.push(own);
        yield value;
      }
      round = next;
    }
  }

  /** Removes an item that has run. Its user's next turn comes after those of all others. */
  remove(item: T): void {
    const user = this.userOf.get(item);
    if (!this.userOf.delete(item)) return;
    const own = this.users.get(user)!;
    own.delete(item);
    this.users.delete(user);
    if (own.size > 0) this.users.set(user, own);
  }

  takeAll(): T[] {
    const all = [...this.userOf.keys()];
    this.userOf.clear();
    this.users.clear();
    return all;
  }
}
