/** Decides whether a series of samples levels off. */

export interface Point {
  readonly seconds: number;
  readonly value: number;
}

/** Either the tolerated `rise`, plus a `share` of the level, or the `ceiling` that the product has for it. */
export type Limit = { readonly rise: number; readonly share?: number } | { readonly ceiling: number };

/** The 10th and the 90th percentile: the troughs and the peaks of a saw-tooth, without outliers. */
export interface Band {
  readonly low: number;
  readonly high: number;
}

export interface Verdict {
  readonly outcome: 'levels off' | 'within its ceiling' | 'grows' | 'too few samples';
  readonly thirds: readonly Band[];
}

const MIN_SAMPLES = 3;
/** Peaks also depend on what is in flight at the moment of a sample, so on their own they may rise further. */
const PEAK_FACTOR = 3;

/** Compares the last third of a run with the middle one. The first third is the warm-up. */
export function judge(points: readonly Point[], duration: number, limit: Limit): Verdict {
  const thirdOf = ({ seconds }: Point): number => Math.min(2, Math.floor((3 * seconds) / duration));
  const parts = [0, 1, 2].map((n) =>
    points.filter((point) => thirdOf(point) === n).map(({ value }) => value),
  );
  const thirds = parts.map(band) as [Band, Band, Band];
  if (parts.slice(1).some(({ length }) => length < MIN_SAMPLES))
    return { outcome: 'too few samples', thirds };
  if ('ceiling' in limit)
    return {
      outcome: points.some(({ value }) => value > limit.ceiling) ? 'grows' : 'within its ceiling',
      thirds,
    };
  const [, middle, last] = thirds;
  const tolerance = limit.rise + (limit.share ?? 0) * middle.low;
  const [troughs, peaks] = [last.low - middle.low, last.high - middle.high];
  // A leak lifts both. Troughs alone also rise if a stall or a young process has lowered those of the middle third.
  const grows = Math.min(troughs, peaks) > tolerance || peaks > PEAK_FACTOR * tolerance;
  return { outcome: grows ? 'grows' : 'levels off', thirds };
}

function band(values: readonly number[]): Band {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.round(share * (sorted.length - 1))] ?? NaN;
  return { low: at(0.1), high: at(0.9) };
}
