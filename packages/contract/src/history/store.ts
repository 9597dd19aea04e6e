import { token } from '../ports/token.js';
import type { KeptLines } from '../ports/kept-lines.js';

/** Keeps the lines of the history. Neither `begin` nor `add` may wait for a disk. */
export interface HistoryStore extends KeptLines {
  /** Sets the header line with which each file begins from now on. */
  begin(line: string): void;
  add(line: string): void;
  /** Resolves when the last lines are written, or after a timeout. */
  close?(): Promise<void>;
}

/** The port through which a host, such as a member or the simulator, keeps the history outside the state folder. */
export const HistoryStore = token<HistoryStore>('HistoryStore');
