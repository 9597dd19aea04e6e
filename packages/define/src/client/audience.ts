import { hears, valuesOf, type EventFilter } from '../definition/exposure.js';
import type { Identity } from '../definition/identity.js';

/** An end user who listens, with the filter of the event. */
export interface Receiver {
  readonly auth: Identity;
  readonly filter: EventFilter;
  /** The query `LISTEN` for this user and event. */
  readonly admission?: string;
  /** Set if the program's definition has a guard. The node's definition may have one in any case. */
  readonly isGuarded?: true | undefined;
}

type Index<T> = Map<string, Map<unknown, Set<T>>>;

/**
 * The listeners to one event, indexed by the values that their filters accept. So an event costs time only by its
 * receivers.
 */
export class Audience<T extends { readonly receiver: Receiver | undefined }> {
  /** Each listener with its number, because they are called in the order in which they came. */
  readonly all = new Map<T, number>();
  private readonly unfiltered = new Set<T>();
  /** By filter, by field of the payload, and by value. A filter changes only with the code of the node. */
  private readonly indexes = new Map<string, Index<T>>();
  private count = 0;

  add(listener: T): void {
    this.all.set(listener, this.count++);
    const { receiver } = listener;
    if (receiver === undefined || receiver.filter === true) return void this.unfiltered.add(listener);
    const index = entryIn(this.indexes, JSON.stringify(receiver.filter), (): Index<T> => new Map());
    for (const [field, claim] of Object.entries(receiver.filter)) {
      const byValue = entryIn(index, field, () => new Map<unknown, Set<T>>());
      for (const value of valuesOf(receiver.auth, claim))
        entryIn(byValue, value, () => new Set<T>()).add(listener);
    }
  }

  delete(listener: T): void {
    if (!this.all.delete(listener) || this.unfiltered.delete(listener)) return;
    const { auth, filter } = listener.receiver!;
    for (const [field, claim] of Object.entries(filter)) {
      const byValue = this.indexes.get(JSON.stringify(filter))!.get(field)!;
      for (const value of valuesOf(auth, claim as string))
        if (byValue.get(value)?.delete(listener) === true && byValue.get(value)!.size === 0)
          byValue.delete(value);
    }
  }

  receiversOf(payload: unknown): T[] {
    if (this.indexes.size === 0) return [...this.unfiltered];
    const found = new Set(this.unfiltered);
    for (const index of this.indexes.values()) {
      const byField = Array.from(index, ([field, byValue]) =>
        valuesOf(payload, field).flatMap((value) => byValue.get(value) ?? []),
      );
      const size = (sets: readonly Set<T>[]): number => sets.reduce((sum, set) => sum + set.size, 0);
      // Every field has to match, so the one with the fewest listeners has them all.
      for (const candidates of byField.reduce((a, b) => (size(b) < size(a) ? b : a)))
        for (const listener of candidates)
          if (hears(listener.receiver!.filter, listener.receiver!.auth, payload)) found.add(listener);
    }
    return [...found].sort((a, b) => this.all.get(a)! - this.all.get(b)!);
  }
}

function entryIn<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}
