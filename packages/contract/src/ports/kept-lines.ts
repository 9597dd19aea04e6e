import { token } from './token.js';

/**
 * Selects the lines to read: the last lines before the position `before`, or the first lines starting at the position
 * `from`. If no position is given, the most recent lines are read.
 */
export type LinesWanted = { readonly before?: number } | { readonly from: number };

/** A page of consecutive lines. */
export interface LinePage {
  /** The lines, oldest first. Empty if there are no more lines in the requested direction. */
  readonly lines: readonly string[];
  /** The header line that describes the lines of the page. Empty if there is no header. */
  readonly head: string;
  /**
   * The position of the first line. Pass it as `before` to read the previous page. `end` is the position after the last
   * line, which you can pass as `from` to read the next page.
   */
  readonly begin: number;
  readonly end: number;
}

/** Lines of text that a node keeps for troubleshooting. When there are too many, the oldest lines are dropped. */
export interface KeptLines {
  /**
   * Reads a page of lines.
   * @param bytes the maximum size of the page. A page exceeds this size only if it consists of a single long line.
   */
  read(wanted: LinesWanted, bytes: number): Promise<LinePage>;
}

/** The history of the node's membership, quorum and links, as JSON lines. `@coterie/engine-history` provides it. */
export const History = token<KeptLines>('History');

/**
 * The most recent lines of the node's log. Each line is a JSON object with the fields `at` (milliseconds since the Unix
 * epoch), `severity` and `text`.
 */
export const RecentLog = token<KeptLines>('RecentLog');
