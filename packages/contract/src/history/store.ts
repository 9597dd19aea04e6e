import { token } from '../ports/token.js';
import type { KeptLines } from '../ports/kept-lines.js';

/** Stores the lines of a node's history. The methods `begin` and `add` must not wait for a disk. */
export interface HistoryStore extends KeptLines {
  /** Sets the header line with which each file begins from now on. */
  begin(line: string): void;
  add(line: string): void;
  /** Resolves when all pending lines have been written, or after a timeout. */
  close?(): Promise<void>;
}

/**
 * The token under which a host, such as a member or the simulator, provides a store that keeps the history outside the
 * state folder.
 */
export const HistoryStore = token<HistoryStore>('HistoryStore');
