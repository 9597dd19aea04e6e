import { token } from '../ports/token.js';
import type { KeptLines } from '../ports/kept-lines.js';

/** Keeps the lines of the history. Neither `begin` nor `add` may wait for a disk. */
export interface HistoryStore extends KeptLines {
  /** Each file begins with this line from now on. */
  begin(line: string): void;
  add(line: string): void;
  /** Resolves when the last lines were written, or would take too long. */
  close?(): Promise<void>;
}

/** A host that keeps the history elsewhere than in the state folder gives this port: a member, or the simulator. */
export const HistoryStore = token<HistoryStore>('HistoryStore');
