import { ObservedKeyspace, successor, type Cursor } from '../storage/keyspace.js';

/** The keys from `from` up to but not including `to`. */
export type KeyInterval = [from: string, to: string];

/**
 * Beyond this many intervals, a watch also covers the keys between those that it has read, and may rerun
 * needlessly.
 */
export const MAX_INTERVALS_OF_A_WATCH = 1000;

/** A keyspace that notes which keys were read, and which were found to be absent. */
export class ReadSet extends ObservedKeyspace {
  readonly intervals: KeyInterval[] = [];

  get(key: string): string | undefined {
    this.intervals.push([key, successor(key)]);
    return this.base.get(key);
  }

  protected observe(inner: Cursor, from: string, to: string, reverse: boolean): Cursor {
    const passed: KeyInterval = reverse ? [to, to] : [from, from];
    this.intervals.push(passed);
    return {
      next() {
        const pair = inner.next();
        if (reverse) passed[0] = pair?.[0] ?? from;
        else passed[1] = pair === undefined ? to : successor(pair[0]);
        return pair;
      },
    };
  }
}

/** Disjoint intervals that cover these. If there would be more than `limit`, neighbours are joined. */
export function cover(intervals: readonly KeyInterval[], limit: number): KeyInterval[] {
  const disjoint: KeyInterval[] = [];
  for (const [from, to] of intervals.toSorted(([a], [b]) => (a < b ? -1 : Number(a > b)))) {
    const last = disjoint.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = to > last[1] ? to : last[1];
    else if (from < to) disjoint.push([from, to]);
  }
  const step = Math.ceil(disjoint.length / limit);
  return disjoint.flatMap(([from], at): KeyInterval[] =>
    at % step === 0 ? [[from, disjoint[Math.min(at + step, disjoint.length) - 1]![1]]] : [],
  );
}

/** @param intervals from {@link cover} */
export function isCovered(intervals: readonly KeyInterval[], key: string): boolean {
  let low = 0;
  for (let high = intervals.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (intervals[middle]![1] <= key) low = middle + 1;
    else high = middle;
  }
  return low < intervals.length && intervals[low]![0] <= key;
}
