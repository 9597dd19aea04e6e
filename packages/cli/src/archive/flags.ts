import { Flags, printable } from '@coterie/cli-kit';
import { usage } from '../engines/defined-engine.js';

export const TIMES_HELP =
  'A TIME is a local time of today such as 14:05, a date with a time such as 2030-01-31T14:05 or 2030-01-31T14:05Z, or an age such as 90s, 10m, 2h or 1d.';

const ARCHIVE = {
  summary: "Read this archive instead of the node's own. No daemon is needed",
  helpValue: 'FOLDER',
};

export const ARCHIVE_FLAG = Flags.string(ARCHIVE);

export const AT_FLAGS = {
  at: Flags.string({
    summary:
      'Read the rows from the archive as they were at this time, such as 14:05, 10m or 2030-01-31T14:05Z',
    helpValue: 'TIME',
    exclusive: ['backup', 'stale'],
  }),
  archive: Flags.string({ ...ARCHIVE, dependsOn: ['at'] }),
};

export const CALL_FLAGS = {
  since: Flags.string({ summary: 'Only the calls from this time on', helpValue: 'TIME' }),
  until: Flags.string({ summary: 'Only the calls up to this time', helpValue: 'TIME' }),
  command: Flags.string({ summary: 'Only the calls of this command', helpValue: 'NAME' }),
  user: Flags.string({ summary: 'Only the calls for this end user', helpValue: 'ID' }),
};

export type CallFlags = { readonly [Name in keyof typeof CALL_FLAGS]?: string | undefined };

/** The reader of the archive says in a RangeError what is missing. */
export function refusal(error: unknown): never {
  throw error instanceof RangeError ? usage(error.message) : error;
}

/** Unlike `logToStderr`, this also prints with --json. */
export function remark(text: string): void {
  process.stderr.write(`${printable(text)}\n`);
}
