import { fstatSync } from 'node:fs';

/** Whether systemd's journal reads what this process writes to an open file, see JOURNAL_STREAM in systemd.exec(5). */
export function isJournal(file: number, environment: NodeJS.ProcessEnv = process.env): boolean {
  const stream = environment['JOURNAL_STREAM'];
  if (stream === undefined) return false;
  try {
    const { dev, ino } = fstatSync(file);
    return stream === `${dev}:${ino}`;
  } catch {
    // The file is closed.
    return false;
  }
}
