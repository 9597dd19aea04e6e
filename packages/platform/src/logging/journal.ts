import { fstatSync } from 'node:fs';
import { attempt, SPECIAL_FILE } from '@coterie/contract/internal';

/** Whether systemd's journal reads what this process writes to an open file, see JOURNAL_STREAM in systemd.exec(5). */
export function isJournal(file: number, environment: NodeJS.ProcessEnv = process.env): boolean {
  const stream = environment['JOURNAL_STREAM'];
  if (stream === undefined) return false;
  // The file may be closed.
  const status = attempt(() => fstatSync(file, SPECIAL_FILE));
  return status !== undefined && stream === `${status.dev}:${status.ino}`;
}
