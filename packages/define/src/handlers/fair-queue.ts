import { UserRates } from '@coterie/contract/host';
import { authOf } from './invocation.js';
import type { Evaluation } from './query-job.js';

/** Queries that wait for a thread. End users take turns, by count and by bytes, and all programs together have one turn. */
export class FairQueue<T> {
  /** In the order of their turns. */
  private readonly users = new Map<string | undefined, Set<T>>();
  private readonly userOf = new Map<T, string | undefined>();
  /** A large result takes its time later, in the ring's thread and the HTTP server, which serve in order of arrival. */
  private readonly rates: UserRates;

  constructor(now: () => number) {
    this.rates = new UserRates(now);
  }

  get isEmpty(): boolean {
    return this.userOf.size === 0;
  }

  /** How long it takes until an item may run, unless the queue is empty. */
  get delayMs(): number {
    let least = Infinity;
    for (const user of this.users.keys())
      if ((least = Math.min(least, this.rates.delayMs(user))) === 0) break;
    return Math.ceil(least);
  }

  add(item: T, line: string): void {
    const user = authOf(line)?.id;
    this.userOf.set(item, user);
    this.users.set(user, (this.users.get(user) ?? new Set<T>()).add(item));
  }

  /** Yields the items that may run now, in their order, and leaves them in the queue. */
  *[Symbol.iterator](): Generator<T, void> {
    let round: Iterator<T, undefined>[] = [];
    for (const [user, own] of this.users) {
      if (this.rates.delayMs(user) > 0) continue;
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
  remove(item: T, result?: Evaluation): void {
    const user = this.userOf.get(item);
    if (!this.userOf.delete(item)) return;
    this.rates.charge(user, result?.outcome?.kind === 'answered' ? result.outcome.answer.length : 0);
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
