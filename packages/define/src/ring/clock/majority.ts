/** Clocks that differ by no more than this agree. A slow ring adds to what is measured. */
export const MAX_SKEW_MS = 10_000;

/**
 * The true time lies between these two if a majority of the clocks is right. Absent nodes count as wrong in either
 * direction, so the range is wide if the present ones disagree, and unbounded if they are no majority.
 */
export interface TimeRange {
  /** The latest time that a majority of the clocks has reached. */
  readonly earliest: number;
  /** The earliest time that a majority of the clocks has not passed. */
  readonly latest: number;
}

/** @param clocks the number of clocks in the cluster, including those without a reading */
export function majorityRange(walls: readonly number[], clocks: number): TimeRange {
  const sorted = walls.toSorted((a, b) => a - b);
  const majority = (clocks >> 1) + 1;
  return { earliest: sorted.at(-majority) ?? -Infinity, latest: sorted[majority - 1] ?? Infinity };
}

export function nearestIn({ earliest, latest }: TimeRange, time: number): number {
  return Math.min(latest, Math.max(earliest, time));
}

/** Returns the median of these readings, or undefined unless most of them agree with it. */
export function agreedWall(walls: readonly number[]): number | undefined {
  const median = walls.toSorted((a, b) => a - b)[(walls.length - 1) >> 1]!;
  const agreeing = walls.filter((wall) => Math.abs(wall - median) <= MAX_SKEW_MS);
  return 2 * agreeing.length > walls.length ? median : undefined;
}
