import type { Counter, Counters } from '@coterie/contract';

/** The counters of all engines, by database key. */
export class CounterRegistry {
  private readonly counters = new Map<string, Counter>();

  /** The counters of one engine: `stats.<engine>.<name>`. */
  of(engine: string): Counters {
    return { counter: (name) => this.at(`stats.${engine}.${name}`) };
  }

  at(key: string): Counter {
    const counter = this.counters.get(key) ?? { value: 0 };
    this.counters.set(key, counter);
    return counter;
  }

  /** Removes the counters of an engine that does not run. */
  forget(engine: string): void {
    for (const key of this.counters.keys()) if (key.startsWith(`stats.${engine}.`)) this.counters.delete(key);
  }

  entries(): Iterable<[string, Counter]> {
    return this.counters;
  }
}
