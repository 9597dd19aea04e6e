import { successor, type Keyspace, type Pair } from '../storage/keyspace.js';

/** The keys from `from` up to but not including `to`. */
export type KeyInterval = [from: string, to: string];

/** A keyspace that notes which keys were read, and which were found to be absent. */
export class ReadSet implements Keyspace {
  readonly intervals: KeyInterval[] = [];
  /** That of the last seek, which the next step of a scan extends. */
  private scan: KeyInterval | undefined;

  constructor(private readonly base: Keyspace) {}

  get(key: string): string | undefined {
    this.intervals.push([key, successor(key)]);
    return this.base.get(key);
  }

  seek(from: string, to: string, reverse = false): Pair | undefined {
    const pair = this.base.seek(from, to, reverse);
    if (from >= to) return pair;
    if (pair !== undefined) [from, to] = reverse ? [pair[0], to] : [from, successor(pair[0])];
    if (this.scan?.[1] === from) this.scan[1] = to;
    else if (this.scan?.[0] === to) this.scan[0] = from;
    else this.intervals.push((this.scan = [from, to]));
    return pair;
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
