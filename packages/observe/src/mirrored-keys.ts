import type { Database, DatabaseValue } from '@coterie/contract';
import { isDatabaseKey, sameValue } from '@coterie/contract/internal';

export type KeyEntries = Iterable<readonly [key: string, value: DatabaseValue]>;

/** Copies a set of values to the database, and removes the keys that are no longer in the set. */
export class MirroredKeys {
  /** The values that are in the database. */
  private shown: ReadonlyMap<string, DatabaseValue> = new Map();

  constructor(private readonly database: Database) {}

  show(entries: KeyEntries): void {
    const now = new Map(entries);
    for (const key of this.shown.keys()) if (!now.has(key)) this.database.delete(key);
    for (const [key, fresh] of now) {
      const old = this.shown.get(key);
      // A plugin may use a name that is not a valid key.
      if ((old === undefined || !sameValue(old, fresh)) && isDatabaseKey(key)) this.database.set(key, fresh);
    }
    this.shown = now;
  }
}
