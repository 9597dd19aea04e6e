export type Pair = readonly [key: string, value: string];

/** Ordered text keys with text values. Keys contain no tab, and neither contains a newline. */
export interface Keyspace {
  get(key: string): string | undefined;
  /** The first pair from `from` up to but not including `to`, or the last one. */
  seek(from: string, to: string, reverse?: boolean): Pair | undefined;
  /** The number of keys within these bounds. */
  count(from: string, to: string): number;
  /** Like {@link seek}, for a read on which the result of a query does not depend. */
  peek?(from: string, to: string): Pair | undefined;
  /** Iterates over all pairs within these bounds. The keyspace must not change meanwhile. */
  cursor?(from: string, to: string, reverse?: boolean): Cursor;
}

export interface Cursor {
  /** Returns the next pair, or undefined at the end. */
  next(): Pair | undefined;
}

/** A cursor that sees the writes made between its steps. */
export function seekingCursor(
  keyspace: Pick<Keyspace, 'seek'>,
  from: string,
  to: string,
  reverse = false,
): Cursor {
  return {
    next() {
      const pair = keyspace.seek(from, to, reverse);
      if (pair === undefined) return undefined;
      if (reverse) to = pair[0];
      else from = successor(pair[0]);
      return pair;
    },
  };
}

/** A view of another keyspace that sees each read. A seek counts as the first step of a cursor. */
export abstract class ObservedKeyspace implements Keyspace {
  constructor(protected readonly base: Keyspace) {}

  abstract get(key: string): string | undefined;

  seek(from: string, to: string, reverse = false): Pair | undefined {
    return this.observe(seekingCursor(this.base, from, to, reverse), from, to, reverse).next();
  }

  cursor(from: string, to: string, reverse = false): Cursor {
    const inner = this.base.cursor?.(from, to, reverse) ?? seekingCursor(this.base, from, to, reverse);
    return this.observe(inner, from, to, reverse);
  }

  /** A count depends on its whole range, as a cursor does that has reached its end. */
  count(from: string, to: string): number {
    this.observe({ next: () => undefined }, from, to, false).next();
    return this.base.count(from, to);
  }

  peek(from: string, to: string): Pair | undefined {
    return this.base.seek(from, to);
  }

  protected abstract observe(inner: Cursor, from: string, to: string, reverse: boolean): Cursor;
}

/** The first character of a key says what its value is. These prefixes belong to the stored format. */
export const Prefix = {
  failureCount: 'F',
  answer: 'a',
  usedBytes: 'b',
  caller: 'c',
  catalog: 'd',
  idempotencyExpiry: 'e',
  failure: 'f',
  gone: 'g',
  callersHead: 'h',
  index: 'i',
  idempotency: 'k',
  leases: 'l',
  head: 'm',
  rowCount: 'n',
  cron: 'o',
  provisionalTime: 'p',
  row: 'r',
  settings: 's',
  timeShift: 't',
  nextTimer: 'u',
  timerId: 'v',
  timer: 'w',
  action: 'x',
  interruptions: 'y',
} as const;

/** The least key above this one. */
export function successor(key: string): string {
  return `${key}\0`;
}

/** A key above all that have this prefix. */
export function prefixEnd(prefix: string): string {
  return `${prefix}\uffff`;
}

export function firstWith(keyspace: Keyspace, prefix: string): Pair | undefined {
  return keyspace.seek(prefix, prefixEnd(prefix));
}

/** Seeks anew for each pair, so the keyspace may change meanwhile. */
export function* pairsWith(keyspace: Keyspace, prefix: string): Generator<Pair, void> {
  const cursor = seekingCursor(keyspace, prefix, prefixEnd(prefix));
  for (let pair; (pair = cursor.next()) !== undefined;) yield pair;
}

/** A write, as records and the log have it. Without a value it deletes the key. */
export function writeLine(key: string, value: string | undefined): string {
  return value === undefined ? key : `${key}\t${value}`;
}

/** The position of the first of these sorted keys that is not below `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  // Keys have long common prefixes. What `key` shares with both bounds, it shares with all keys between them.
  let low = 0;
  let high = keys.length;
  let sharedLow = 0;
  let sharedHigh = 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = keys[middle]!;
    const length = Math.min(key.length, other.length);
    let at = Math.min(sharedLow, sharedHigh);
    while (at < length && other.charCodeAt(at) === key.charCodeAt(at)) at++;
    if (at < length ? other.charCodeAt(at) < key.charCodeAt(at) : other.length < key.length) {
      low = middle + 1;
      sharedLow = at;
    } else {
      high = middle;
      sharedHigh = at;
    }
  }
  return low;
}
