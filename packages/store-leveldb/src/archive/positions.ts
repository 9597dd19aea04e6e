/*
 * A position names a state of an engine's tables, in the form `COUNT.TIME`. Counts repeat after a restore or a force,
 * but not together with the time.
 */

/** The position of an engine without data, and of each backup of an engine without tables. */
export const NO_POSITION = '0.0';

/** Consecutive commits. */
export interface Range {
  /** The positions before the first commit, and after the last one. They are equal if nothing was written. */
  readonly follows: string;
  readonly position: string;
  /** The times of the first and the last commit. */
  readonly firstTime: number;
  readonly lastTime: number;
}

export const countOf = (position: string): number => parseInt(position, 10);
export const timeOf = (position: string): number => Number(position.slice(position.indexOf('.') + 1));

/** Whether one of the commits in the range has led to this position. */
export function leadsTo({ follows, position: last, firstTime }: Range, position: string): boolean {
  if (position === last) return follows !== last;
  const [count, time] = [countOf(position), timeOf(position)];
  // The first range after a restore spans the times of the abandoned commits too, but has no commit at those times.
  const fitsTime = time === timeOf(follows) || (firstTime <= time && time <= timeOf(last));
  return countOf(follows) < count && count < countOf(last) && fitsTime;
}

/** Returns a function that finds a range with the commit that has led to a position. */
export function finder<R extends Range>(ranges: readonly R[]): (position: string) => R | undefined {
  const byEnd = new Map<string, R>();
  for (const range of ranges) if (range.follows !== range.position) byEnd.set(range.position, range);
  return (position) => byEnd.get(position) ?? ranges.find((range) => leadsTo(range, position));
}

/** Returns the latest backup from which commits lead to the target, and their ranges, the latest first. */
export function pathTo<R extends Range, B extends { readonly position: string }>(
  { chunks, bases }: { readonly chunks: readonly R[]; readonly bases: readonly B[] },
  target: string,
): { base: B; path: R[] } | undefined {
  const find = finder(chunks);
  const path: R[] = [];
  for (let position = target; ;) {
    const exact = bases.findLast((each) => each.position === position);
    if (exact !== undefined) return { base: exact, path };
    const range = find(position);
    if (range === undefined) return undefined;
    path.push(range);
    const base = bases.findLast(
      (each) => leadsTo(range, each.position) && countOf(each.position) < countOf(position),
    );
    if (base !== undefined) return { base, path };
    position = range.follows;
  }
}
