/** Milliseconds since the Unix epoch. */
export type Span = readonly [from: number, to: number];

/** The marks that one record has of a path: one a second, the newest last. `PingTrails` writes them. */
interface Piece {
  readonly end: number;
  readonly marks: string;
}

const SECOND = 1000;
/**
 * Milliseconds around an outage in which lost pings belong to it: marks are samples, and a link takes time to come up.
 */
const MARGIN = 2500;

/** How the pings on a path fared over time. The pieces overlap, so each count is that of the worst piece. */
export class Trail {
  constructor(readonly pieces: readonly Piece[]) {}

  /** The seconds with lost pings. */
  get troubled(): number {
    return this.most((marks) => marks.match(/[~<-]/g)?.length ?? 0);
  }

  /** How often answers came between lost pings. An interruption has none, however long it is. */
  get relapses(): number {
    return this.most((marks) => /[~<-](.*)[~<-]/s.exec(marks)?.[1]!.match(/\+[+.]*|~/g)?.length ?? 0);
  }

  /** When the first ping was lost. */
  get begin(): number {
    const piece = this.pieces.find(({ marks }) => /[~<-]/.test(marks));
    return piece === undefined ? Infinity : timeOf(piece, piece.marks.search(/[~<-]/));
  }

  /** The times in which no packet arrived for at least this many seconds. */
  silent(seconds: number): Span[] {
    return this.runs(/-[.-]*/g, seconds);
  }

  /** The times in which the peer's pings arrived, but no answers. */
  unheard(seconds: number): Span[] {
    return this.runs(/<[.<]*/g, seconds);
  }

  /** The times in which no ping was answered. */
  unanswered(seconds: number): Span[] {
    return this.runs(/[<-][.<-]*/g, seconds);
  }

  /** The trail without the losses that these outages explain. */
  without(outages: readonly Span[]): Trail {
    const pieces = this.pieces.map((piece) => {
      const near = outages.filter(
        ([from, to]) => from - MARGIN < piece.end && to + MARGIN > timeOf(piece, 0),
      );
      const isExplained = (time: number): boolean =>
        near.some(([from, to]) => time > from - MARGIN && time < to + MARGIN);
      const marks = piece.marks.replace(/./gs, (mark, i: number) =>
        isExplained(timeOf(piece, i)) ? '+' : mark,
      );
      return { ...piece, marks };
    });
    return new Trail(pieces);
  }

  private most(count: (marks: string) => number): number {
    return this.pieces.reduce((most, { marks }) => Math.max(most, count(marks)), 0);
  }

  private runs(pattern: RegExp, seconds: number): Span[] {
    const found = this.pieces.flatMap((piece) =>
      [...piece.marks.matchAll(pattern)]
        .filter(([run]) => run.replaceAll('.', '').length >= seconds)
        .map(({ 0: run, index }): Span => [timeOf(piece, index), timeOf(piece, index + run.length)]),
    );
    const merged: Span[] = [];
    for (const [from, to] of found.sort(([a], [b]) => a - b)) {
      const last = merged.at(-1);
      if (last !== undefined && from < last[1]) merged[merged.length - 1] = [last[0], Math.max(last[1], to)];
      else merged.push([from, to]);
    }
    return merged;
  }
}

function timeOf({ end, marks }: Piece, index: number): number {
  return end - (marks.length - index) * SECOND;
}

/** The spans of `some` that share time with one of `others`. */
export function overlapping(some: readonly Span[], others: readonly Span[]): Span[] {
  return some.filter(([from, to]) => others.some((other) => other[0] < to && other[1] > from));
}
