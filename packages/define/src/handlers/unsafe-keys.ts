import { ObservedKeyspace, Prefix, lowerBound, type Cursor, type Keyspace } from '../storage/keyspace.js';
import { CURSOR_KEY } from './cursors.js';

/*
 * A node has received each write that any ring member has answered, but may not know yet that it is safe. So a query on
 * the last safe version is current unless it reads a key of such a write (Terrace and Freedman, Object Storage on CRAQ,
 * 2.3).
 */

/** Stands for all keys, because every query depends on the catalog. */
export const ALL_KEYS: string = Prefix.catalog;
/** A longer list becomes {@link ALL_KEYS}. */
export const MAX_UNSAFE_CHARS = 32 * 1024;

/** Lists the keys of these writes that a query can read, each with a newline. */
export function readableKeys(writes: readonly string[]): string {
  let keys = '';
  for (const write of writes) {
    const tab = write.indexOf('\t');
    const key = tab < 0 ? write : write.slice(0, tab);
    if (key === Prefix.catalog || key === Prefix.settings || keys.length > MAX_UNSAFE_CHARS) return ALL_KEYS;
    if (key === CURSOR_KEY || key[0] === Prefix.row || key[0] === Prefix.index || key[0] === Prefix.rowCount)
      keys += `${key}\n`;
  }
  return keys;
}

/** A keyspace that refuses to read an unsafe key, or to pass over one. */
export class UnsafeKeyGuard extends ObservedKeyspace {
  hasRefused = false;

  /** @param keys sorted */
  constructor(
    base: Keyspace,
    private readonly keys: readonly string[],
  ) {
    super(base);
  }

  get(key: string): string | undefined {
    if (this.keys[lowerBound(this.keys, key)] === key) this.refuse();
    return this.base.get(key);
  }

  protected observe(inner: Cursor, from: string, to: string, reverse: boolean): Cursor {
    const first = this.keys[reverse ? lowerBound(this.keys, to) - 1 : lowerBound(this.keys, from)];
    if (first === undefined || first < from || first >= to) return inner;
    return {
      next: () => {
        const pair = inner.next();
        if (pair === undefined || (reverse ? pair[0] <= first : pair[0] >= first)) this.refuse();
        return pair;
      },
    };
  }

  private refuse(): never {
    this.hasRefused = true;
    throw new Error('the query has to wait for a write');
  }
}
