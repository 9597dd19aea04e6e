import { token } from './token.js';

/**
 * Which lines to read: the last ones before a position, or the first ones from a position on. Without a position, the last
 * ones that there are.
 */
export type LinesWanted = { readonly before?: number } | { readonly from: number };

/** Some lines that follow one another. */
export interface LinePage {
  /** Oldest first. Without any, there is nothing more in this direction. */
  readonly lines: readonly string[];
  /** The line that describes the others and stands before them. Empty: there is none. */
  readonly head: string;
  /** The positions of the first line and behind the last one: read on from there. */
  readonly begin: number;
  readonly end: number;
}

/** Lines that a node keeps for people who look for the cause of a problem. The oldest go when there are too many. */
export interface KeptLines {
  /** @param bytes the page has no more than this, or a single line */
  read(wanted: LinesWanted, bytes: number): Promise<LinePage>;
}

/** The history of the node's membership, quorum and links, as JSON lines. `@coterie/engine-history` provides it. */
export const History = token<KeptLines>('History');

/** The last lines of the node's log, each as a JSON object with `at` (milliseconds since 1970), `severity` and `text`. */
export const RecentLog = token<KeptLines>('RecentLog');
