import type { DatabaseChange } from '@coterie/contract';

/** Gets every changed key. */
export interface Tracker {
  readonly number: number;
  readonly prefix: boolean;
  readonly listener: (change: DatabaseChange) => void;
  active: boolean;
}

/** The trackers of the database, indexed so that a change does not visit those of other keys. */
export class Trackers {
  /** By the length of their key, and then by that key. */
  private readonly byLength = new Map<number, Map<string, Set<Tracker>>>();
  private added = 0;

  /** The keys and prefixes that are tracked. */
  get keys(): string[] {
    return [...this.byLength.values()].flatMap((byKey) => [...byKey.keys()]);
  }

  /** Returns the function that removes the tracker. */
  add(key: string, prefix: boolean, listener: Tracker['listener']): () => void {
    const tracker: Tracker = { number: this.added++, prefix, listener, active: true };
    const byKey = this.byLength.get(key.length) ?? new Map<string, Set<Tracker>>();
    const ofKey = byKey.get(key) ?? new Set();
    this.byLength.set(key.length, byKey.set(key, ofKey.add(tracker)));
    return () => {
      tracker.active = false;
      if (!ofKey.delete(tracker)) return;
      if (ofKey.size === 0) byKey.delete(key);
      if (byKey.size === 0) this.byLength.delete(key.length);
    };
  }

  /** The trackers that a change of this key concerns, the oldest first. */
  of(key: string): Tracker[] {
    const found: Tracker[] = [];
    this.byLength.forEach((byKey, length) => {
      if (length > key.length) return;
      byKey.get(key.slice(0, length))?.forEach((tracker) => {
        if (tracker.prefix || length === key.length) found.push(tracker);
      });
    });
    return found.sort((a, b) => a.number - b.number);
  }
}
