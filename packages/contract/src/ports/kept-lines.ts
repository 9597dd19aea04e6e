import { token } from './token.js';

/**
 * Which lines to read: the last ones before a position, or the first ones from a position on. Without a position, the
 * last ones that there are.
 */
export type LinesWanted = { readonly before?: number } | { readonly from: number };

/** A page of consecutive lines. */
export interface LinePage {
  /** The lines, oldest first. Empty if there is nothing more in this direction. */
  readonly lines: readonly string[];
  /** The header line that describes the others. Empty if there is none. */
  readonly head: string;
  /** The position of the first line. `end` is the position after the last one. Continue reading from either. */
  readonly begin: number;
  readonly end: number;
}

/** Lines that a node keeps for troubleshooting. The oldest are dropped when there are too many. */
export interface KeptLines {
  /**
   * Reads a page.
   * @param bytes the maximum size of the page, which only a single long line may exceed
   */
  read(wanted: LinesWanted, bytes: number): Promise<LinePage>;
}

/** The history of the node's membership, quorum and links, as JSON lines. `@coterie/engine-history` provides it. */
export const History = token<KeptLines>('History');

/**
 * The last lines of the node's log, each as a JSON object with `at` (milliseconds since 1970), `severity` and `text`.
 */
export const RecentLog = token<KeptLines>('RecentLog');
